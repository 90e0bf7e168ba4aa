"""A pull-through mirror of five package registries: `mirror.py HOST PORT`.

It serves only this machine, and prints the path of each package that a client downloads.
"""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.request import Request, urlopen

HOST, PORT = sys.argv[1:]
# By the first segment of the path. PyPI's keep their names, because its links can be relative.
REGISTRIES = {
    "simple": "https://pypi.org/simple",
    "packages": "https://files.pythonhosted.org/packages",
    "npm": "https://registry.npmjs.org",
    "go": "https://proxy.golang.org",
    "cargo": "https://index.crates.io",
    "crates": "https://static.crates.io/crates",
    "maven": "https://repo.maven.apache.org/maven2",
}
PACKAGES = (".whl", ".tgz", ".zip", "/download", ".jar", ".pom")


class _Mirror(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        name, _, rest = self.path[1:].partition("/")
        if self.client_address[0] != HOST or name not in REGISTRIES:
            self.send_error(404)
            return
        headers = {"Accept": self.headers.get("Accept", "*/*")}
        try:
            with urlopen(Request(f"{REGISTRIES[name]}/{rest}", None, headers), timeout=120) as it:
                body, kind = it.read(), it.headers.get_content_type()
        except HTTPError as error:
            self.send_error(error.code)
            return
        self.send_response(200)
        if self.path.endswith(PACKAGES):
            sys.stdout.write(f"{self.path}\n")
            sys.stdout.flush()
            # As on PyPI. pip stores nothing without it.
            self.send_header("Cache-Control", "max-age=365000000, immutable, public")
        elif name in ("simple", "npm", "cargo"):
            body = body.replace(b":443/", b"/")
            for folder, url in REGISTRIES.items():
                body = body.replace(url.encode(), f"http://{HOST}:{PORT}/{folder}".encode())
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    # uv asks for the size of a wheel before it reads its metadata.
    do_HEAD = do_GET

    def log_message(self, *_: object) -> None:
        pass


ThreadingHTTPServer((HOST, int(PORT)), _Mirror).serve_forever()
