//! The commit that a proposal becomes outside GitHub.

/// A runner's checkout has the same identity, so its sign-offs match.
const AUTHOR: &str = "devart <agent@devart.invalid>";

/// The commit's object. The same proposal always gives the same one. `made_at` is in seconds since
/// 1970.
pub fn text(tree: &str, parents: &[&String], made_at: i64, message: &str) -> String {
    let parents = String::from_iter(parents.iter().map(|it| format!("parent {it}\n")));
    let (maker, message) = (format!("{AUTHOR} {made_at} +0000"), message.trim_end());
    format!("tree {tree}\n{parents}author {maker}\ncommitter {maker}\n\n{message}\n")
}
