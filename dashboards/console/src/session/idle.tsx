import { useEffect, useState } from "react";
import { withBase } from "@/lib/base-path";
import { config } from "@/lib/config";
import { texts } from "@/texts/app";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { endSession, signOut } from "./session";

const KEY = "devart.active";
const WARNING_MS = 120_000;
const NOTED_EVERY_MS = 5_000;

/** Activity in any tab counts for all. */
function lastActive(): number {
  return Number(localStorage.getItem(KEY)) || Date.now();
}

function note(): void {
  localStorage.setItem(KEY, String(Date.now()));
}

/** Where somebody wanted to go who has just signed in. */
export function enter(next: string): void {
  note();
  location.assign(withBase(next));
}

/** Signs out who has left the desk, and says so before. */
export function IdleGuard() {
  const [left, setLeft] = useState<number | null>(null);
  useEffect(() => {
    const allowed = config().idle_minutes * 60_000;
    const warning = Math.min(WARNING_MS, allowed / 2);
    let notedAt = Date.now();
    // Who closed the browser and comes back too late has been away all the same.
    if (lastActive() + allowed > notedAt) note();
    const onActivity = () => {
      // A warning is answered by its button, not by a hand that brushes the desk.
      if (Date.now() - notedAt < NOTED_EVERY_MS || lastActive() + allowed - Date.now() < warning) return;
      notedAt = Date.now();
      note();
    };
    const look = () => {
      const rest = lastActive() + allowed - Date.now();
      if (rest <= 0) {
        clearInterval(timer);
        void endSession();
      }
      setLeft(rest < warning ? Math.max(0, Math.ceil(rest / 1_000)) : null);
    };
    const timer = setInterval(look, 1_000);
    const events = ["pointerdown", "keydown", "wheel", "touchstart"];
    for (const name of events) addEventListener(name, onActivity, { passive: true });
    return () => {
      clearInterval(timer);
      for (const name of events) removeEventListener(name, onActivity);
    };
  }, []);
  const stay = () => {
    note();
    setLeft(null);
  };
  return (
    <Dialog
      open={left !== null}
      onOpenChange={stay}
      title={texts.idleTitle}
      description={texts.idleBody(left ?? 0)}
      footer={
        <>
          <Button onClick={() => void signOut()}>{texts.signOut}</Button>
          <Button kind="primary" onClick={stay}>
            {texts.stay}
          </Button>
        </>
      }
    />
  );
}
