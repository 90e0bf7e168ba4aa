import { Outlet, useNavigate } from "@tanstack/react-router";
import { CircleQuestionMark, Inbox, Link2, LogOut, Monitor, Moon, Search, Sun, UserRound } from "lucide-react";
import { Suspense, useEffect, useState } from "react";
import { useCan, useMe } from "@/api/roles";
import { config } from "@/lib/config";
import { cx } from "@/lib/cx";
import { formatExactMoney, formatMoney } from "@/lib/format";
import { listenToKeys, useFallbackKeys, useKeys } from "@/lib/keys";
import { chooseTheme, type ThemeChoice, useThemeChoice } from "@/lib/theme";
import { PageLink } from "@/routing/links";
import { signOut } from "@/session/session";
import { texts } from "@/texts/app";
import { Button, IconButton } from "@/ui/button";
import { ConfirmHost } from "@/ui/confirm";
import { Keys } from "@/ui/keys";
import { Menu } from "@/ui/menu";
import { ToastHost } from "@/ui/toast";
import { Tooltip, TooltipHost } from "@/ui/tooltip";
import { mayLose, useUnsavedGuard } from "@/ui/unsaved";
import { useCommands } from "./commands";
import { ConnectionBanner, ConnectionDot } from "./connection";
import { Drawer } from "./drawer";
import { usePages } from "./entries";
import { Help } from "./help";
import { BottomBar, Navigation, PageTabs } from "./navigation";
import { NoRole } from "./no-role";
import { useOverview } from "./overview";
import { Palette } from "./palette";
import { InProject, ProjectSwitcher } from "./project";
import { Shortcuts } from "./shortcuts";
import { StopBanner, StopButton } from "./stop";

const COLLAPSED_KEY = "devart.navigation";

export function Shell() {
  const me = useMe();
  return me?.role === null && !me.reads_all_costs ? <NoRole me={me} account={<AccountMenu />} /> : <Frame />;
}

/** The frame around every page. */
function Frame() {
  const mayDecide = useCan()("supervisor");
  const overview = useOverview();
  const waiting = overview?.waiting.reduce((sum, { items }) => sum + items, 0) ?? 0;
  const [isCollapsed, setCollapsed] = useState(() => localStorage.getItem(COLLAPSED_KEY) === "1");
  const [isPaletteOpen, setPaletteOpen] = useState(false);
  const [areShortcutsOpen, setShortcutsOpen] = useState(false);
  const [isHelpOpen, setHelpOpen] = useState(false);
  useEffect(listenToKeys, []);
  useUnsavedGuard();
  useEffect(() => localStorage.setItem(COLLAPSED_KEY, isCollapsed ? "1" : "0"), [isCollapsed]);
  useKeys({
    "mod+k": () => setPaletteOpen(true),
    "?": () => setShortcutsOpen(true),
    "shift+?": () => setShortcutsOpen(true),
    "[": () => setCollapsed((before) => !before),
  });
  // A page that has a search of its own binds it, too.
  useFallbackKeys({ "/": () => setPaletteOpen(true) });
  useGlobalCommands(() => setShortcutsOpen(true), () => setHelpOpen(true));
  const counts = { "/inbox": waiting };

  return (
    <div className="flex h-dvh flex-col overflow-hidden">
      <a
        href="#content"
        className="sr-only z-50 rounded bg-accent px-3 py-2 text-on-accent focus:not-sr-only focus:absolute focus:top-2 focus:left-2"
      >
        {texts.skip}
      </a>
      <StopBanner />
      <ConnectionBanner />
      <div className="flex min-h-0 grow">
        <Navigation
          isCollapsed={isCollapsed}
          onToggle={() => setCollapsed(!isCollapsed)}
          counts={counts}
        />
        <div className="flex min-w-0 grow flex-col">
          <header className="flex h-11 shrink-0 items-center gap-1 border-b sm:gap-2 px-3 md:px-4">
            <ProjectSwitcher />
            <button
              type="button"
              onClick={() => setPaletteOpen(true)}
              className="mr-auto flex h-7 min-w-0 items-center gap-2 rounded px-2 text-sm text-muted transition-colors hover:bg-hover md:w-64 md:border md:bg-surface"
            >
              <Search aria-hidden className="size-4 shrink-0" />
              <span className="truncate max-sm:sr-only">{texts.palette}</span>
              <span className="ml-auto max-md:hidden">
                <Keys keys="mod+k" />
              </span>
            </button>
            {overview && <SpendPill spent={overview.spent_today_usd} held={overview.held_usd} />}
            {overview && mayDecide && <InboxPill count={waiting} />}
            <StopButton />
            <ConnectionDot />
            <IconButton size="sm" icon={CircleQuestionMark} label={texts.help} onClick={() => setHelpOpen(true)} />
            <AccountMenu />
          </header>
          <div className="relative flex min-h-0 grow flex-col">
            <PageTabs />
            <main id="content" tabIndex={-1} className="scroll-slim h-0 grow overflow-y-auto outline-none">
              <InProject>
                <Suspense>
                  <Outlet />
                </Suspense>
              </InProject>
            </main>
            <Drawer />
          </div>
          <BottomBar counts={counts} />
        </div>
      </div>
      <Palette open={isPaletteOpen} onOpenChange={setPaletteOpen} />
      <Shortcuts open={areShortcutsOpen} onOpenChange={setShortcutsOpen} />
      <Help open={isHelpOpen} onOpenChange={setHelpOpen} />
      <ConfirmHost />
      <ToastHost />
      <TooltipHost />
    </div>
  );
}

const pill =
  "tabular flex h-7 shrink-0 items-center gap-1 rounded px-2 text-sm text-ink transition-colors hover:bg-hover";

function SpendPill({ spent, held }: { spent: number; held: number }) {
  return (
    <Tooltip text={`${formatExactMoney(spent)} ${texts.spentToday}, ${formatExactMoney(held)} ${texts.held}`}>
      <span>
        <PageLink to="/costs" className={pill}>
          {formatMoney(spent)} <span className="text-muted max-lg:sr-only">{texts.spentToday}</span>
        </PageLink>
      </span>
    </Tooltip>
  );
}

function InboxPill({ count }: { count: number }) {
  return (
    <Tooltip text={texts.waiting(count)}>
      <span>
        <PageLink to="/inbox" className={cx(pill, count > 0 && "text-person")}>
          <Inbox aria-hidden className="size-4" />
          <span aria-hidden>{count}</span>
          <span className="sr-only">{texts.waiting(count)}</span>
        </PageLink>
      </span>
    </Tooltip>
  );
}

const themes: [ThemeChoice, typeof Sun][] = [
  ["light", Sun],
  ["dark", Moon],
  ["system", Monitor],
];

function AccountMenu() {
  const me = useMe();
  const choice = useThemeChoice();
  const navigate = useNavigate();
  return (
    <Menu
      trigger={<Button kind="quiet" size="sm" icon={UserRound} aria-label={texts.account} />}
      heading={
        <>
          <span className="truncate">{me?.email}</span>
          <span className="text-xs text-muted">{me?.role && texts.signedInAs(me.role)}</span>
        </>
      }
      items={[
        { label: texts.linkedAccounts, icon: Link2, needs: "viewer", run: () => void navigate({ to: "/people" }) },
        ...themes.map(([theme, icon]) => ({
          label: <span className={theme === choice ? "font-medium" : ""}>{texts.themes[theme]}</span>,
          icon,
          run: () => chooseTheme(theme),
        })),
        {
          label: texts.signOut,
          icon: LogOut,
          apart: true,
          run: askToSignOut,
        },
      ]}
    />
  );
}

function askToSignOut(): void {
  void mayLose().then((may) => (may ? signOut() : undefined));
}

function useGlobalCommands(showShortcuts: () => void, showHelp: () => void): void {
  const navigate = useNavigate();
  const pages = usePages();
  useCommands([
    ...pages.map((page) => ({
      title: page.title,
      group: texts.paletteGo,
      ...(page.go ? { keys: `g ${page.go}` } : {}),
      run: () => void navigate({ to: page.path }),
    })),
    { title: texts.help, group: texts.account, run: showHelp },
    { title: texts.shortcuts, group: texts.account, run: showShortcuts },
    ...themes.map(([theme]) => ({
      title: texts.themes[theme],
      group: texts.account,
      run: () => chooseTheme(theme),
    })),
    {
      title: texts.apiDocs,
      group: texts.account,
      run: () => void window.open(`${config().api_url}/api/docs`, "_blank", "noreferrer"),
    },
    { title: texts.signOut, group: texts.account, run: askToSignOut },
  ]);
}
