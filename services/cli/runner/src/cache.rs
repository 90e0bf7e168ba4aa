//! Copies of `HOME` after a repository's `setup`, so that packages are downloaded once.
//!
//! A copy is a folder named `KEY.BYTES.RANDOM`, which never changes. Several runners can share the
//! folders: readers and the writer hold a shared lock, and deleting needs an exclusive one.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::env;
use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use devart_common::{random, warn};
use devart_snapshot::Folder;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::directory;
use crate::sandbox::Sandbox;

/// The folders of `HOME` in which tools keep what they have downloaded, or derived from its content.
/// No program finds a package there that the checkout does not ask for. The first is for scripts.
const DOWNLOADS: &str = ".cache/downloads .bun/install/cache .bundle/cache .cache/Cypress \
    .cache/ccache .cache/composer .cache/coursier .cache/deno .cache/go-build .cache/huggingface \
    .cache/ms-playwright .cache/node-gyp .cache/node/corepack .cache/pdm .cache/pip .cache/pipenv \
    .cache/pnpm .cache/puppeteer .cache/pypoetry/artifacts .cache/pypoetry/cache .cache/sccache \
    .cache/uv .cache/yarn .cargo/git .cargo/registry .composer/cache .gradle/caches/modules-2 \
    .gradle/wrapper .hex/packages .ivy2/cache .local/share/pnpm/store .local/share/uv/python \
    .m2/repository .m2/wrapper .npm/_cacache .nuget/packages .pnpm-store .pub-cache/hosted \
    .yarn/berry/cache .yarn/berry/metadata go/pkg/mod";
/// Marks a module that `mvn install` has put among the downloads.
const INSTALLED_BY_MAVEN: &str = "maven-metadata-local.xml";

/// The caches of all repositories.
pub struct Caches {
    folder: PathBuf,
    max_bytes: u64,
}

/// The cache of one repository, which may be empty.
pub struct Cache<'a> {
    caches: &'a Caches,
    key: String,
    has_only_downloads: bool,
}

impl Caches {
    /// `None` if caching is off or impossible.
    pub fn open(sandbox: &Sandbox, gigabytes: u32) -> Option<Self> {
        let max_bytes = Some(u64::from(gigabytes) * 1_000_000_000).filter(|it| *it > 0)?;
        let folder = create_folder(sandbox).inspect_err(|error| {
            warn!(
                "warning: packages are not cached: {error:#}. Set XDG_CACHE_HOME to another folder"
            );
        });
        Some(Self {
            folder: folder.ok()?,
            max_bytes,
        })
    }

    /// `inputs` are everything that the content depends on.
    pub fn of(&self, inputs: &Value) -> Cache<'_> {
        let key = hex::encode(Sha256::digest(inputs.to_string()));
        Cache {
            caches: self,
            key,
            has_only_downloads: false,
        }
    }

    /// The newest is first.
    fn copies(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let mut paths = Vec::from_iter(entries.map(|it| it.path()));
        paths.sort_by_cached_key(|it| Reverse(it.metadata().and_then(|it| it.modified()).ok()));
        paths
    }

    /// Deletes replaced and abandoned copies, and the oldest ones that exceed the limit.
    fn prune(&self) {
        let (mut keys, mut room) = (HashSet::new(), self.max_bytes);
        for path in &self.copies() {
            match key_and_size(path) {
                Some((key, bytes)) if keys.insert(key.to_owned()) && bytes <= room => room -= bytes,
                _ => {
                    if let Ok(lock) = File::open(path)
                        && lock.try_lock().is_ok()
                    {
                        directory::remove_locked(path);
                    }
                }
            }
        }
    }
}

impl Cache<'_> {
    /// For scripts whose result counts. A package that an earlier `setup` has installed into `HOME`
    /// would hide that the checkout no longer declares it.
    pub fn with_only_downloads(self) -> Self {
        Self {
            has_only_downloads: true,
            ..self
        }
    }

    /// Copies the cache into the empty `home`. Returns whether there is one.
    pub fn restore(&self, home: &Path) -> Result<bool> {
        for path in self.caches.copies() {
            if let Some((_, bytes)) = key_and_size(&path).filter(|it| it.0 == self.key) {
                let lock = File::open(&path)?;
                lock.try_lock_shared()?;
                let copied = Folder::open(&path)?.copy_to(&Folder::open(home)?, bytes)?;
                ensure!(
                    copied == bytes,
                    "files were deleted from {}",
                    path.display()
                );
                if self.has_only_downloads {
                    let home = Folder::open(home)?;
                    home.keep_only(&Vec::from_iter(DOWNLOADS.split(' ').map(Path::new)))?;
                    home.remove_marked(".m2".as_ref(), INSTALLED_BY_MAVEN.as_ref())?;
                }
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Replaces the cache. No process may be using `home`.
    pub fn save(&self, home: &Path) -> Result<()> {
        let saved = self.add_copy(home);
        self.caches.prune();
        saved
    }

    fn add_copy(&self, home: &Path) -> Result<()> {
        let (Caches { folder, max_bytes }, name) = (self.caches, random::word(10));
        let partial = folder.join(&name);
        create_private(&partial)?;
        let lock = File::open(&partial)?;
        lock.lock_shared()?;
        let bytes = Folder::open(home)?.copy_to(&Folder::open(&partial)?, *max_bytes);
        let bytes = bytes.context("copying HOME within --cache-size")?;
        lock.set_modified(SystemTime::now())?;
        Ok(fs::rename(
            partial,
            folder.join(format!("{}.{bytes}.{name}", self.key)),
        )?)
    }
}

fn create_folder(sandbox: &Sandbox) -> Result<PathBuf> {
    let given = env::var_os("XDG_CACHE_HOME").filter(|it| !it.is_empty());
    let parent = given
        .map(PathBuf::from)
        .or_else(|| Some(env::home_dir()?.join(".cache")));
    let folder = parent.context("HOME is not set")?.join("devart/homes");
    create_private(&folder).with_context(|| format!("creating {}", folder.display()))?;
    let folder = folder.canonicalize()?;
    ensure!(
        !sandbox.shows(&folder),
        "every command could read {}",
        folder.display()
    );
    Ok(folder)
}

fn create_private(folder: &Path) -> std::io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

/// `None` for a copy that is incomplete.
fn key_and_size(path: &Path) -> Option<(&str, u64)> {
    let mut parts = path.file_name()?.to_str()?.split('.');
    Some((parts.next()?, parts.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tempfile::tempdir;

    use super::*;

    #[test]
    fn the_oldest_cache_is_deleted_at_the_limit_unless_it_is_being_read() -> Result<()> {
        let (folder, home) = (tempdir()?, tempdir()?);
        let caches = Caches {
            folder: folder.path().into(),
            max_bytes: 2500,
        };
        let save = |key: u8| caches.of(&json!(key)).save(home.path());
        let has = |key: u8| caches.of(&json!(key)).restore(tempdir()?.path());
        fs::write(home.path().join("package"), [0; 1000])?;
        save(1)?;
        let reader = File::open(&caches.copies()[0])?;
        reader.lock_shared()?;
        [2, 3].into_iter().try_for_each(save)?;
        assert!(has(1)?);
        reader.unlock()?;
        save(3)?;
        assert_eq!([has(1)?, has(2)?, has(3)?], [false, true, true]);

        fs::write(home.path().join("package"), [0; 3000])?;
        assert!(save(4).is_err());
        assert_eq!(caches.copies().len(), 2);
        Ok(())
    }

    #[test]
    fn a_verification_gets_the_downloads_and_nothing_that_was_installed() -> Result<()> {
        let (folder, home, copy) = (tempdir()?, tempdir()?, tempdir()?);
        let caches = Caches {
            folder: folder.path().into(),
            max_bytes: 100_000,
        };
        let files = [
            (".cache/pip/http-v2/a", true),
            (".m2/repository/org/junit/junit.jar", true),
            ("go/pkg/mod/a/go.mod", true),
            (".local/lib/python3.11/site-packages/six.py", false),
            (".cache/pypoetry/virtualenvs/a/six.py", false),
            (".cache/pip-target/six.py", false),
            (".m2/repository/org/own/maven-metadata-local.xml", false),
            (".m2/repository/org/own/1.0/own.jar", false),
            ("go/bin/tool", false),
            (".cargo", false),
        ];
        for (path, _) in files {
            Folder::open(home.path())?.write(path, "")?;
        }
        caches.of(&json!(1)).save(home.path())?;
        caches
            .of(&json!(1))
            .with_only_downloads()
            .restore(copy.path())?;
        for (path, is_kept) in files {
            assert_eq!(copy.path().join(path).exists(), is_kept, "{path}");
        }
        Ok(())
    }

    #[test]
    fn links_are_not_followed_and_a_damaged_cache_is_refused() -> Result<()> {
        let (folder, home, copy) = (tempdir()?, tempdir()?, tempdir()?);
        let caches = Caches {
            folder: folder.path().into(),
            max_bytes: 2500,
        };
        let cache = caches.of(&json!(1));
        std::os::unix::fs::symlink(&folder, home.path().join("link"))?;
        cache.save(home.path())?;
        cache.restore(copy.path())?;
        assert_eq!(copy.path().join("link").read_link()?, folder.path());
        fs::remove_file(caches.copies()[0].join("link"))?;
        assert!(cache.restore(tempdir()?.path()).is_err());
        Ok(())
    }
}
