//! What the git bridge needs in a clone. It runs as the clone's owner, with that user's credentials,
//! because it may only write to folders that belong to its own user.

use std::path::PathBuf;

use anyhow::Result;
use devart_common::layout::Layout;
use devart_common::run_as::ServerUser;

use crate::supervisor::environment::Settings;

const FOLDERS: &str = "GIT_BRIDGE_FOLDERS";

/// The folder of the demo's repositories, which the bridge may always use.
pub fn demo_folder(layout: &Layout) -> PathBuf {
    layout.resolved_state().join("repositories")
}

/// The user that the bridge runs as.
pub fn user(layout: &Layout) -> Result<ServerUser> {
    ServerUser::owner_of(&layout.repo)
}

/// Creates its folders, and adds them to its settings.
pub(crate) fn prepare(layout: &Layout, settings: &mut Settings) -> Result<ServerUser> {
    let (user, cache) = (user(layout)?, layout.resolved_state().join("git-mirrors"));
    user.make_dir(&cache, 0o700)?;
    user.make_dir(&demo_folder(layout), 0o755)?;
    let text = |path: PathBuf| path.display().to_string();
    let folders = settings
        .remove(FOLDERS)
        .into_iter()
        .chain([text(demo_folder(layout))]);
    settings.insert(FOLDERS.to_owned(), Vec::from_iter(folders).join(","));
    settings
        .entry("GIT_BRIDGE_CACHE".to_owned())
        .or_insert(text(cache));
    settings.insert(format!("{FOLDERS}_FILE"), text(layout.git_folders_file()));
    settings.extend(user.home().map(|it| ("HOME".to_owned(), text(it))));
    Ok(user)
}
