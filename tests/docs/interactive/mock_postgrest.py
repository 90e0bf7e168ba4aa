"""A mock of PostgREST for function calls and for reads with computed relationships.

Each request becomes SQL under the token's role, so the database refuses unknown columns,
relationships and arguments, and missing privileges.
"""

import base64
import contextlib
import hmac
import json
import os
import re
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlsplit


def _literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        schema = self.headers["accept-profile"]
        embedded = (
            rf"(select coalesce(json_agg(e), '[]') from (select \2 from {schema}.\1(t)) e) \1"
        )
        columns = re.sub(r"(\w+)\(([\w,]+)\)", embedded, query["select"])
        rows = f"select {columns} from {schema}.{url.path[1:]} t limit {int(query['limit'])}"
        self._respond(f"select coalesce(json_agg(r), '[]') from ({rows}) r")

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        arguments = ", ".join(f"{name} => {_literal(value)}" for name, value in body.items())
        function = f"{self.headers['content-profile']}.{self.path.removeprefix('/rpc/')}"
        self._respond(f"select to_json({function}({arguments}))")

    def _respond(self, statement: str) -> None:
        signed, _, signature = self.headers["authorization"].removeprefix("Bearer ").rpartition(".")
        digest = hmac.digest(os.environ["SUPABASE_JWT_SECRET"].encode(), signed.encode(), "sha256")
        if base64.urlsafe_b64encode(digest).decode().rstrip("=") != signature:
            self.send_error(401)
            return
        claims = base64.urlsafe_b64decode(signed.split(".")[1] + "==").decode()
        caller = (
            f"set role {json.loads(claims)['role']}; set request.jwt.claims = {_literal(claims)}"
        )
        psql = [os.environ["PSQL"], os.environ["PGRST_DB_URI"], "-XqAtc", f"{caller}; {statement}"]
        done = subprocess.run(psql, stdout=subprocess.PIPE, check=False)
        self.send_response(400 if done.returncode else 200)
        self.end_headers()
        self.wfile.write(done.stdout)


@contextlib.contextmanager
def mock_postgrest() -> Iterator[None]:
    """Serve at the address that the API forwards to."""
    port = int(os.environ["API_POSTGREST_URL"].rpartition(":")[2])
    with HTTPServer(("127.0.0.1", port), _Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield
        finally:
            server.shutdown()
