// A server that stands in for GitHub: its login page, which everybody passes, and its API.

import { createHash, randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { GITHUB_PORT } from "./surroundings.mjs";

export const APP = { client_id: "an app", client_secret: "the secret of an app" };

/** Starts it. `person` is who is logged in there. */
export async function github(person) {
  const logins = new Map();

  const routes = {
    "GET /login/oauth/authorize": ({ query }) => {
      const code = randomUUID();
      logins.set(code, query);
      const back = new URL(query.get("redirect_uri"));
      const said = person.refuses ? { error: "access_denied" } : { code };
      back.search = new URLSearchParams({ ...said, state: query.get("state") });
      return { status: 302, headers: { location: back.href } };
    },
    "POST /login/oauth/access_token": ({ body }) => {
      const login = logins.get(body.code);
      logins.delete(body.code);
      const challenge = createHash("sha256").update(body.code_verifier).digest("base64url");
      const isTheirs =
        login?.get("client_id") === APP.client_id &&
        login.get("code_challenge") === challenge &&
        login.get("redirect_uri") === body.redirect_uri &&
        body.client_secret === APP.client_secret;
      return { said: isTheirs ? { access_token: "a token" } : { error: "bad_verification_code" } };
    },
    "GET /user": () => ({ said: { id: person.id, login: "ada", name: "Ada", avatar_url: null } }),
    "GET /user/emails": () => ({
      said: [
        { email: "other@example.org", primary: false, verified: true, visibility: null },
        { email: person.email, primary: true, verified: person.verified ?? true, visibility: null },
      ],
    }),
  };

  const server = createServer(async (request, response) => {
    const url = new URL(request.url, "http://github");
    let body = "";
    for await (const part of request) body += part;
    const route = routes[`${request.method} ${url.pathname}`];
    const isLoggedIn =
      !url.pathname.startsWith("/user") || request.headers.authorization === "Bearer a token";
    const answer = isLoggedIn && route
      ? route({ query: url.searchParams, body: body && JSON.parse(body) })
      : { status: 401 };
    const headers = { "content-type": "application/json", ...answer.headers };
    response.writeHead(answer.status ?? 200, headers).end(JSON.stringify(answer.said ?? {}));
  });
  await new Promise((resolve) => server.listen(Number(GITHUB_PORT), "127.0.0.1", resolve));
  return server;
}
