import "@fontsource-variable/inter/index.css";
import "@fontsource-variable/jetbrains-mono/index.css";
import "./design/tokens.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { queryClient } from "@/api/queries";
import { makeRouter } from "@/app/router";
import { loadConfig } from "@/lib/config";
import { followWhatIsShown, startPolling } from "@/live/live";
import { pages } from "@/pages";
import { registerPages } from "@/routing/registry";
import { watchSession } from "@/session/session";

await loadConfig();
const existing = pages.filter((page) => page.exists?.() ?? true);
registerPages(existing);
watchSession();
followWhatIsShown();
startPolling();

const element = document.getElementById("root");
if (element) {
  createRoot(element).render(
    <StrictMode>
      <QueryClientProvider client={queryClient}>
        <RouterProvider router={makeRouter(existing)} />
      </QueryClientProvider>
    </StrictMode>,
  );
}
