import {
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent,
  Outlet,
  redirect,
  useParams,
} from "@tanstack/react-router";
import { Suspense } from "react";
import { withBase } from "@/lib/base-path";
import type { PageDefinition } from "@/routing/registry";
import { parseSearch, stringifySearch } from "@/routing/url";
import { AccountPage } from "@/session/account";
import { IdleGuard } from "@/session/idle";
import { isSignedIn } from "@/session/session";
import { SignInPage } from "@/session/sign-in";
import { ErrorState } from "@/ui/states";
import { detailsComponent } from "./drawer";
import { Missing, PlaceContext } from "./page";
import { Shell } from "./shell";

async function requireSession({ location }: { location: { href: string } }): Promise<void> {
  if (await isSignedIn()) return;
  const isStart = location.href === "/";
  // eslint-disable-next-line @typescript-eslint/only-throw-error
  throw redirect({ to: "/login", search: isStart ? {} : { next: location.href } });
}

/** The routes of all pages; they are added in src/pages/index.ts. */
export function makeRouter(pages: readonly PageDefinition[]) {
  const root = createRootRoute({ component: Outlet, notFoundComponent: Missing });
  const signIn = createRoute({
    getParentRoute: () => root,
    path: "/login",
    component: SignInPage,
  });
  const account = createRoute({
    getParentRoute: () => root,
    path: "/login/link",
    component: AccountPage,
  });
  const device = createRoute({
    getParentRoute: () => root,
    path: "/login/device",
    component: lazyRouteComponent(() => import("@/session/device")),
    beforeLoad: requireSession,
  });
  const connect = createRoute({
    getParentRoute: () => root,
    path: "/connect",
    component: lazyRouteComponent(() => import("@/session/connect")),
    beforeLoad: requireSession,
  });
  const frame = createRoute({
    getParentRoute: () => root,
    id: "frame",
    component: () => (
      <>
        <Shell />
        <IdleGuard />
      </>
    ),
    beforeLoad: requireSession,
  });
  const shown = pages.flatMap((page) => [
    createRoute({
      getParentRoute: () => frame,
      path: page.path,
      component: lazyRouteComponent(page.load),
      beforeLoad: ({ location }) => {
        const { tab, ...search } = parseSearch(location.searchStr);
        const [, to] = Object.entries(page.movedTabs ?? {}).find(([name]) => name === tab) ?? [];
        // eslint-disable-next-line @typescript-eslint/only-throw-error
        if (to) throw redirect({ to, search, replace: true });
      },
    }),
    ...Object.entries(page.details ?? {}).map(([kind, { path }]) =>
      createRoute({
        getParentRoute: () => frame,
        path,
        component: function DetailsPage() {
          const { id } = useParams({ strict: false }) as unknown as { id: string };
          const Shown = detailsComponent(kind);
          return (
            <PlaceContext value="page">
              <Suspense>{Shown && <Shown key={id} id={id} />}</Suspense>
            </PlaceContext>
          );
        },
      }),
    ),
  ]);
  const first = pages[0]?.path ?? "/";
  const start = createRoute({
    getParentRoute: () => frame,
    path: "/",
    beforeLoad: () => {
      // eslint-disable-next-line @typescript-eslint/only-throw-error
      throw redirect({ to: first });
    },
  });
  const hasStart = pages.some((page) => page.path === "/");
  const inFrame = hasStart ? shown : [start, ...shown];
  return createRouter({
    routeTree: root.addChildren([signIn, account, device, connect, frame.addChildren(inFrame)]),
    basepath: withBase("") || "/",
    parseSearch,
    stringifySearch,
    defaultPreload: "intent",
    defaultErrorComponent: ({ error, reset }) => <ErrorState error={error} retry={reset} />,
    defaultNotFoundComponent: Missing,
  });
}
