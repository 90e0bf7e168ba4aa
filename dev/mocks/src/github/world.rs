//! What the stand-in has: pull requests, and what the App has written on them.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::{Value, json};
use url::form_urlencoded;

use super::answers::answer;
use super::attachments::Attachments;
use super::deliveries::Deliveries;
use super::grants::Grants;
use super::hosted::Hosted;
use super::installations::Installations;
use super::pull::Pull;
use super::seen::{Check, Comment};
use super::user_reviews::on_pull;

/// The App's number, and its name as an author.
pub const APP: u64 = 1;
const SLUG: &str = "devart";

/// GitHub's limit for texts.
const LONGEST_TEXT: usize = 65_536;

/// A request.
pub struct Asked {
    pub method: String,
    pub path: String,
    pub query: String,
    pub host: String,
    pub token: String,
    pub body: Value,
}

/// What is answered.
pub struct Reply {
    pub status: u16,
    pub body: Value,
    pub headers: Vec<(&'static str, String)>,
}

/// All that there is.
#[derive(Default)]
pub struct World {
    /// Whether git gets 401 without a token, even for a public repository.
    pub throttles_anonymous: bool,
    pub hosted: BTreeMap<String, Hosted>,
    /// The id of the repository that had each name before it was renamed.
    pub old_names: BTreeMap<String, u32>,
    pub installations: Installations,
    pub grants: Grants,
    pub attachments: Attachments,
    pub pulls: BTreeMap<String, Pull>,
    /// By repository.
    pub checks: BTreeMap<String, Vec<Check>>,
    /// The commit of each repository that was named last.
    pub named: BTreeMap<String, String>,
    pub deliveries: Deliveries,
    /// Who may only read.
    pub readers: Vec<String>,
    /// Whether a check run that has ended can only get another conclusion.
    pub reopens_no_checks: bool,
    /// Whether a check run that has ended stays so, whatever it is told.
    pub keeps_ended_checks: bool,
    /// Whether the caller is the author of the pull requests.
    pub authors_pulls: bool,
    /// Whether lists have no check runs yet.
    pub lists_lag: bool,
    /// If not an hour.
    pub life_of_tokens: Option<time::Duration>,
    /// What people would notice now.
    pub news: Option<String>,
    last_id: u64,
}

impl Reply {
    pub fn new(status: u16, body: Value) -> Self {
        Self {
            status,
            body,
            headers: Vec::new(),
        }
    }

    pub fn refusal(status: u16, message: &str) -> Self {
        let documentation = "https://docs.github.com/rest";
        Self::new(
            status,
            json!({"message": message, "documentation_url": documentation, "status": status.to_string()}),
        )
    }

    /// A 422, whose cause GitHub gives only in `errors`.
    pub fn invalid(error: &str) -> Self {
        let mut refusal = Self::refusal(422, "Unprocessable Entity");
        refusal.body["errors"] = json!([error]);
        refusal
    }

    /// Adds an ETag, and becomes a 304 if the caller has it.
    pub fn unless_cached(self, cached: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        self.body.to_string().hash(&mut hasher);
        let etag = format!("W/\"{:x}\"", hasher.finish());
        let reply = if etag == cached {
            Self::new(304, Value::Null)
        } else {
            self
        };
        reply.with("etag", etag)
    }

    pub fn with(mut self, name: &'static str, value: impl ToString) -> Self {
        self.headers.push((name, value.to_string()));
        self
    }
}

impl Asked {
    pub fn has_personal_token(&self) -> bool {
        self.token.starts_with("github_pat_") || self.token.starts_with("ghp_")
    }

    pub fn parameter(&self, name: &str) -> Option<String> {
        let mut pairs = form_urlencoded::parse(self.query.as_bytes());
        pairs.find_map(|(key, value)| (key == name).then(|| value.into_owned()))
    }

    pub fn number(&self, name: &str, otherwise: usize) -> usize {
        let number = self.parameter(name).and_then(|it| it.parse().ok());
        number.unwrap_or(otherwise)
    }

    /// One page of a list.
    pub fn page(&self, items: Vec<Value>) -> Reply {
        let (size, page) = (self.number("per_page", 30), self.number("page", 1));
        let items = items.into_iter().skip(size * (page - 1)).take(size);
        Reply::new(200, items.collect())
    }

    pub fn text(&self, member: &str) -> String {
        self.body[member].as_str().unwrap_or_default().to_owned()
    }
}

impl World {
    /// Answers as GitHub does.
    pub fn answer(&mut self, asked: &Asked) -> Reply {
        let parts: Vec<&str> = asked.path.trim_matches('/').split('/').collect();
        match (asked.method.as_str(), &parts[..]) {
            ("POST", ["app", "installations", id, "access_tokens"]) => {
                self.token(id.parse().unwrap_or_default(), asked)
            }
            ("GET", ["app", "installations"]) => self.list_installations(asked),
            ("GET", ["installation", "repositories"]) => self.repositories_of_installation(asked),
            ("GET", ["user", "repos"]) => self.repositories_of_user(asked),
            ("POST", ["graphql"] | ["api", "graphql"]) => self.answer_graphql(asked),
            ("GET", ["app"]) => {
                let known = json!({"id": APP, "slug": SLUG, "name": SLUG});
                Reply::new(200, answer("app", "", known))
            }
            ("GET", ["user"]) => {
                let account = answer("account", "", json!({"id": APP, "login": author()}));
                Reply::new(200, answer("user", "", account))
            }
            (_, ["app", "hook", rest @ ..]) => self.deliveries.respond(rest, asked),
            ("GET", ["app", "installations", "1"]) => {
                let repository = self
                    .hosted
                    .keys()
                    .next()
                    .map_or("octo/hello", String::as_str);
                Reply::new(200, self.installation(repository))
            }
            (_, ["repos", owner, name, rest @ ..]) => {
                let name = format!("{owner}/{name}");
                let redirect = self.redirect(&name, rest, asked);
                redirect.unwrap_or_else(|| self.answer_about(&name, rest, asked))
            }
            (_, ["repositories", id, rest @ ..]) => {
                let hosted = id.parse().ok().and_then(|id| self.by_id(id));
                match hosted.map(|it| it.name.clone()) {
                    Some(name) => self.answer_about(&name, rest, asked),
                    None => Reply::refusal(404, "Not Found"),
                }
            }
            _ => Reply::refusal(404, "Not Found"),
        }
    }

    fn answer_about(&mut self, repository: &str, rest: &[&str], asked: &Asked) -> Reply {
        if let Some(reply) = self.answer_hosted(repository, rest, asked) {
            return reply;
        }
        let sha = match rest {
            ["commits" | "statuses", sha, ..] => Some((*sha).to_owned()),
            _ => asked.body["head_sha"].as_str().map(str::to_owned),
        };
        if let Some(sha) = sha {
            self.named.insert(repository.to_owned(), sha);
        }
        match (asked.method.as_str(), rest) {
            ("GET", ["installation"]) => Reply::new(200, self.installation(repository)),
            ("GET", ["collaborators", login, "permission"]) => {
                let is_reader = *login == "stranger" || self.readers.iter().any(|it| it == login);
                let permission = if is_reader { "read" } else { "write" };
                let known = json!({
                    "permission": permission, "role_name": permission, "user": null,
                });
                Reply::new(200, known)
            }
            (_, ["pulls" | "issues", number, rest @ ..]) if number.parse::<u64>().is_ok() => {
                self.answer_on(repository, number, rest, asked)
            }
            ("PATCH", ["issues", "comments", id]) => self.edit(repository, id, asked),
            ("GET", ["commits", sha, "check-runs"]) => self.list_checks(repository, sha, asked),
            ("GET", ["check-runs", id]) => self.one_check(repository, id),
            ("POST", ["check-runs"]) => self.check(repository, None, asked),
            ("PATCH", ["check-runs", id]) => self.check(repository, id.parse().ok(), asked),
            ("POST", ["statuses", sha]) => self.status(repository, sha, asked),
            _ => Reply::refusal(404, "Not Found"),
        }
    }

    fn answer_on(&mut self, repository: &str, number: &str, rest: &[&str], asked: &Asked) -> Reply {
        let id = self.next_id();
        let pull = format!("{repository}#{number}");
        let it = self.pulls.entry(pull.clone()).or_default();
        let hosted = self.hosted.get(repository);
        let named = self.named.get(repository);
        let head = it.commits.last().or(named).cloned().unwrap_or_default();
        match (asked.method.as_str(), rest) {
            ("GET", []) => {
                let known = json!({
                    "number": number.parse::<u64>().ok(), "head": {"sha": head},
                    "changed_files": it.files.len(),
                });
                Reply::new(200, answer("pull", &pull, known))
            }
            ("GET", ["files"]) => {
                let files = it.files.iter();
                asked.page(files.map(|it| answer("file", &pull, it.clone())).collect())
            }
            ("GET", ["comments"]) if asked.path.contains("/pulls/") => {
                let mut all = on_pull(hosted.map(|it| &it.line_comments[..]), number);
                all.extend(it.reviews.iter().flat_map(|it| it.threads(&pull, &head)));
                asked.page(all)
            }
            ("PUT", ["reviews", id, "dismissals"]) => it.dismiss(id, &pull, asked),
            ("GET", ["comments"]) => {
                asked.page(it.comments.iter().map(|it| it.json(&pull)).collect())
            }
            ("GET", ["reviews"]) => {
                let mut all = on_pull(hosted.map(|it| &it.reviews[..]), number);
                all.extend(it.reviews.iter().map(|it| it.json(&pull)));
                asked.page(all)
            }
            ("POST", ["comments"]) => {
                let body = asked.text("body");
                if let Some(refusal) = unfit(&body) {
                    return refusal;
                }
                let comment = Comment::new(id, &author(), body);
                self.news = Some(format!("{pull} has a comment:\n{}", comment.body));
                let reply = Reply::new(201, comment.json(&pull));
                it.comments.push(comment);
                reply
            }
            ("POST", ["reviews"]) if self.authors_pulls && asked.text("event") != "COMMENT" => {
                Reply::invalid(match asked.text("event").as_str() {
                    "APPROVE" => "Review Can not approve your own pull request",
                    _ => "Review Can not request changes on your own pull request",
                })
            }
            ("POST", ["reviews"]) => match it.review(id, &head, asked) {
                Ok(review) => {
                    self.news = Some(format!("{pull} has a review:\n{}", review.shown()));
                    it.reviews.push(review.clone());
                    Reply::new(200, review.json(&pull))
                }
                Err(refusal) => refusal,
            },
            _ => Reply::refusal(404, "Not Found"),
        }
    }

    fn edit(&mut self, repository: &str, id: &str, asked: &Asked) -> Reply {
        let of_repository = format!("{repository}#");
        let mut pulls = self.pulls.iter_mut();
        let comment = pulls.find_map(|(name, pull)| {
            let mut comments = pull.comments.iter_mut();
            let comment = comments.find(|it| it.id.to_string() == id)?;
            name.starts_with(&of_repository).then_some((name, comment))
        });
        let Some((pull, comment)) = comment else {
            return Reply::refusal(404, "Not Found");
        };
        let body = asked.text("body");
        if let Some(refusal) = unfit(&body) {
            return refusal;
        }
        comment.edit(body);
        self.news = Some(format!("a comment on {pull} says now:\n{}", comment.body));
        Reply::new(200, comment.json(pull))
    }

    fn list_checks(&self, repository: &str, sha: &str, asked: &Asked) -> Reply {
        let name = asked.parameter("check_name");
        let checks = self.checks.get(repository).into_iter().flatten();
        let checks = checks.filter(|it| !self.lists_lag && !it.is_status && it.head_sha == sha);
        let checks = checks.filter(|it| name.as_ref().is_none_or(|name| it.name == *name));
        let checks = latest(checks.collect()).into_iter();
        let mut checks: Vec<Value> = checks.map(|it| it.json(repository)).collect();
        let jobs = self
            .hosted
            .get(repository)
            .into_iter()
            .flat_map(|it| &it.jobs);
        let jobs = jobs.filter(|it| name.is_none() && it.check_run["head_sha"] == sha);
        checks.extend(jobs.map(|it| it.check_run.clone()));
        Reply::new(
            200,
            json!({"total_count": checks.len(), "check_runs": checks}),
        )
    }

    fn one_check(&self, repository: &str, id: &str) -> Reply {
        let mut checks = self.checks.get(repository).into_iter().flatten();
        match checks.find(|it| it.id.to_string() == id) {
            Some(check) => Reply::new(200, check.json(repository)),
            None => Reply::refusal(404, "Not Found"),
        }
    }

    /// Makes one, or changes the one with this id.
    fn check(&mut self, repository: &str, id: Option<u64>, asked: &Asked) -> Reply {
        let status = asked.text("status");
        let conclusion = asked.body["conclusion"].as_str().map(str::to_owned);
        let output = &asked.body["output"];
        let summary = output["summary"].as_str().unwrap_or_default();
        if (status == "completed") != conclusion.is_some() {
            return Reply::refusal(
                422,
                "Invalid request. A completed check run has a conclusion.",
            );
        }
        if summary.len() > 65_535 {
            return Reply::refusal(422, "summary exceeds a maximum bytesize of 65535");
        }
        let new = self.next_id();
        let checks = self.checks.entry(repository.to_owned()).or_default();
        let known = checks.iter().position(|it| Some(it.id) == id);
        let ended = known.and_then(|at| checks[at].conclusion.clone());
        let is_kept = self.keeps_ended_checks || self.reopens_no_checks && conclusion.is_none();
        let (status, conclusion) = match ended.filter(|_| is_kept) {
            Some(ended) => ("completed".to_owned(), Some(ended)),
            None => (status, conclusion),
        };
        let head_sha = match known {
            Some(at) => checks[at].head_sha.clone(),
            None if id.is_some() => return Reply::refusal(404, "Not Found"),
            None => asked.text("head_sha"),
        };
        let check = Check {
            name: asked.text("name"),
            head_sha,
            status,
            conclusion,
            title: output["title"].as_str().unwrap_or_default().to_owned(),
            summary: summary.to_owned(),
            id: id.unwrap_or(new),
            external_id: asked.body["external_id"].clone(),
            is_status: false,
        };
        self.news = Some(check.shown(repository));
        let status = if known.is_some() { 200 } else { 201 };
        let reply = Reply::new(status, check.json(repository));
        match known {
            Some(at) => checks[at] = check,
            None => checks.push(check),
        }
        reply
    }

    fn status(&mut self, repository: &str, sha: &str, asked: &Asked) -> Reply {
        let (state, name) = (asked.text("state"), asked.text("context"));
        let id = self.next_id();
        let told = answer(
            "status",
            repository,
            json!({
                "id": id, "state": state, "context": name,
                "description": asked.body["description"], "target_url": asked.body["target_url"],
            }),
        );
        let is_pending = state == "pending";
        let status = ["completed", "in_progress"][usize::from(is_pending)];
        let check = Check {
            name: name.clone(),
            head_sha: sha.to_owned(),
            status: status.to_owned(),
            conclusion: (!is_pending).then_some(state),
            title: asked.text("description"),
            summary: String::new(),
            id,
            external_id: Value::Null,
            is_status: true,
        };
        self.news = Some(check.shown(repository));
        let checks = self.checks.entry(repository.to_owned()).or_default();
        checks.retain(|it| !it.is_status || it.head_sha != sha || it.name != name);
        checks.push(check);
        Reply::new(201, told)
    }

    pub fn installation(&self, repository: &str) -> Value {
        let id = self.installations.id_of(repository);
        let known = json!({
            "id": id, "app_id": APP, "permissions": self.grants.permissions,
            "suspended_at": self.installations.suspended_at(id),
            "account": {"login": repository.split('/').next()},
        });
        answer("installation", repository, known)
    }

    fn token(&mut self, installation: u64, asked: &Asked) -> Reply {
        if self.installations.suspended_at(installation).is_some() {
            return Reply::refusal(403, "This installation has been suspended");
        }
        let life = self.life_of_tokens.unwrap_or(time::Duration::HOUR);
        let end = time::OffsetDateTime::now_utc() + life;
        let rfc3339 = time::format_description::well_known::Rfc3339;
        let expires_at = end.format(&rfc3339).unwrap_or_default();
        let token = format!("token-of-the-stand-in-{:06}", self.next_id());
        let Some(permissions) = self.grants.issue(&token, &asked.body) else {
            return Reply::refusal(
                422,
                "The permissions requested are not granted to this installation.",
            );
        };
        self.installations
            .tokens
            .insert(token.clone(), installation);
        Reply::new(
            201,
            json!({"token": token, "expires_at": expires_at, "permissions": permissions}),
        )
    }

    /// Hears of a pull request as devart does.
    pub fn hear(&mut self, delivery: &Value, guid: &str) -> Reply {
        let text = |pointer: &str| delivery.pointer(pointer).and_then(Value::as_str);
        let number = delivery
            .pointer("/pull_request/number")
            .and_then(Value::as_u64);
        let about = (
            text("/repository/full_name"),
            number,
            text("/pull_request/head/sha"),
        );
        let (Some(repository), Some(number), Some(sha)) = about else {
            return Reply::refusal(422, "This is about no pull request");
        };
        self.open(repository, number, sha, None);
        self.deliveries.record_attempt(guid, 200);
        Reply::new(202, json!({}))
    }

    pub fn open(&mut self, repository: &str, number: u64, head_sha: &str, files: Option<Value>) {
        let pull = self.pulls.entry(format!("{repository}#{number}"));
        let pull = pull.or_default();
        pull.commits.push(head_sha.to_owned());
        if let Some(Value::Array(files)) = files {
            pull.change(files);
        }
    }

    pub fn comment_by(&mut self, repository: &str, number: u64, author: &str, body: &str) -> Value {
        let comment = Comment::new(self.next_id(), author, body.to_owned());
        let pull = self.pulls.entry(format!("{repository}#{number}"));
        let described = comment.json(pull.key());
        pull.or_default().comments.push(comment);
        described
    }

    /// What people see on each pull request.
    pub fn seen(&self) -> Value {
        let seen = |(name, pull): (&String, &Pull)| {
            let repository = name.split('#').next().unwrap_or_default();
            let is_shown = |it: &&Check| match pull.commits.is_empty() {
                true => self.named.get(repository) == Some(&it.head_sha),
                false => pull.commits.contains(&it.head_sha),
            };
            let checks = self.checks.get(repository).into_iter().flatten();
            let checks = latest(checks.filter(is_shown).collect());
            let seen = json!({
                "comments": pull.comments, "reviews": pull.reviews, "checks": checks,
            });
            (name.clone(), seen)
        };
        let mut all: serde_json::Map<_, _> = self.pulls.iter().map(seen).collect();
        for (repository, hosted) in &self.hosted {
            for (number, issue) in &hosted.issues {
                let empty = json!({"comments": [], "reviews": [], "checks": []});
                all.entry(format!("{repository}#{number}")).or_insert(empty)["issue"] =
                    json!(issue);
            }
        }
        all.into()
    }

    pub fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }
}

/// Of each name the last one at a commit: those before it have ended, and people see them no more.
fn latest(checks: Vec<&Check>) -> Vec<&Check> {
    let is_followed = |at: usize, it: &Check| {
        let mut later = checks[at + 1..].iter();
        later.any(|next| next.name == it.name && next.head_sha == it.head_sha)
    };
    let all = checks.iter().enumerate();
    let latest = all.filter(|(at, it)| !is_followed(*at, it));
    latest.map(|(_, it)| *it).collect()
}

/// The name under which the App writes.
pub fn author() -> String {
    format!("{SLUG}[bot]")
}

pub fn unfit(text: &str) -> Option<Reply> {
    let why = match text.chars().count() {
        0 => "Body can't be blank",
        1..=LONGEST_TEXT => return None,
        _ => "Body is too long (maximum is 65536 characters)",
    };
    Some(Reply::refusal(422, why))
}
