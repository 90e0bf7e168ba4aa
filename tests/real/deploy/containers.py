"""Images and containers without a daemon or a registry. Needs root."""

# mypy: allow-untyped-defs, allow-untyped-calls
import shutil

from support import CACHE, DEPLOY, run

BASE = "localhost/base"
POSTGRES = "/usr/lib/postgresql/15/bin"


def debian_root():
    """Return an archive of Debian 12 with PostgreSQL 15 and nothing else."""
    if not (shutil.which("buildah") and shutil.which("mmdebstrap")):
        run("apt-get", "update")
        run("apt-get", "install", "-y", "--no-install-recommends", "buildah", "mmdebstrap", "crun")
    archive = CACHE / "deploy/bookworm.tar"
    if not archive.exists():
        archive.parent.mkdir(parents=True, exist_ok=True)
        part = archive.with_suffix(".part.tar")
        include = "--include=postgresql-15,ca-certificates"
        run("mmdebstrap", "--mode=root", "--variant=apt", include, "bookworm", part)
        part.rename(archive)
    return archive


class Containers:
    """A buildah store of one test, with the base image in it."""

    def __init__(self, scratch):
        self.buildah = [
            *("env", "BUILDAH_ISOLATION=chroot", "buildah"),
            *(f"--root={scratch.path}/storage", f"--runroot={scratch.path}/run"),
        ]
        archive = debian_root()
        scratch.callback(run, *self.buildah, "rm", "--all")
        self.debian = self.create("scratch")
        run(*self.buildah, "add", self.debian, archive, "/")

    def commit_base(self):
        """Make the Debian root the image that others are built on."""
        run(*self.buildah, "commit", "--rm", "--disable-compression", self.debian, BASE)

    def create(self, image):
        """Create a container and return its name."""
        container = run(*self.buildah, "from", "--pull-never", image)
        # Servers run in their own mount namespaces, which must share this one mount.
        run(*self.buildah, "mount", container)
        return container

    def build_command(self, name, packages, base=BASE):
        """Return the command that builds one of the Containerfiles."""
        arguments = [f"BASE_IMAGE={base}", f"UNPACK_IMAGE={BASE}", "PG_MAJOR=15"]
        return [
            *(*self.buildah, "build", "--pull-never", f"--tag=localhost/{name}"),
            *(f"--build-arg={argument}" for argument in arguments),
            f"--build-context=packages={packages}",
            f"--file={DEPLOY}/images/{name}.Containerfile",
            DEPLOY / "images",
        ]

    def build(self, name, packages):
        """Build one of the Containerfiles and return a container of it."""
        run(*self.build_command(name, packages))
        return self.create(f"localhost/{name}")

    def command(self, container, *options, env=None):
        """Return the prefix that runs a command in a container."""
        variables = [f"--env={name}={value}" for name, value in (env or {}).items()]
        return [*self.buildah, "run", *options, *variables, container, "--"]
