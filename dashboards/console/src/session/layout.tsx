import type { ReactNode } from "react";
import { basePath } from "@/lib/base-path";
import { useTitle } from "@/lib/title";

/** The page around sign-in and mailed links. */
export function Outside({ title, intro, children }: { title: string; intro?: ReactNode; children: ReactNode }) {
  useTitle(title);
  return (
    <main className="flex min-h-dvh flex-col items-center justify-center gap-6 bg-canvas px-4 py-10">
      <div className="flex w-full max-w-85 flex-col gap-6">
        <header className="flex flex-col items-center gap-3 text-center">
          <img src={`${basePath}/icon.svg`} alt="devart" className="size-10" />
          <h1 className="text-xl font-medium">{title}</h1>
          {intro && <div className="text-sm text-muted">{intro}</div>}
        </header>
        {children}
      </div>
    </main>
  );
}
