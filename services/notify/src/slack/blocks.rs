//! Messages and dialogs in Block Kit.

use devart_messages::links::Links;
use devart_messages::question::Question;
use devart_messages::text::Text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

/// The request that a button or dialog is about. Slack returns it with the user's action.
#[derive(Debug, Serialize, Deserialize)]
pub struct Target {
    pub approval: Uuid,
    pub digest: String,
    pub channel: String,
}

pub fn alert(payload: &Value, project: &str, links: &Links) -> Value {
    let mut text = devart_messages::describe(payload);
    if project != "default" {
        text = text.plain("\nproject ").bold(project);
    }
    with_buttons(
        &text,
        vec![link_button("Open console", &links.page(project, "/"))],
    )
}

/// An approval request. It offers Approve only if it shows all that would be approved.
pub fn request(question: &Question, target: &Target, links: &Links) -> Value {
    let mut text = question.describe();
    if !question.is_open {
        return text.slack();
    }
    let mut buttons = Vec::new();
    if question.proposal_id.is_some() {
        text =
            text.plain("\nRead the diff in the console, and approve it or request changes there.");
    } else if !question.is_whole {
        text = text.plain("\nThe request is not shown in full. Approve it in the console.");
    }
    if question.replay_question.is_some() {
        let answers = question.answers();
        buttons.extend(answers.map(|it| button(&it.name, &it.label, None, target)));
    } else {
        let approve = button("approve", "Approve", Some("primary"), target);
        buttons.extend(question.is_whole.then_some(approve));
        buttons.push(button("reject", "Reject", Some("danger"), target));
    }
    let url = links.approval(question.project.as_deref(), target.approval);
    let label = question
        .proposal_id
        .map_or("Open console", |_| "Review the diff");
    buttons.push(link_button(label, &url));
    with_buttons(&text, buttons)
}

/// Asks for the reason that a rejection needs.
pub fn rejection_dialog(target: &Target) -> Value {
    json!({
        "type": "modal", "private_metadata": json!(target).to_string(),
        "title": plain("Reject request"), "submit": plain("Reject"), "close": plain("Cancel"),
        "blocks": [{
            "type": "input", "block_id": "reason", "label": plain("Reason"),
            "element": {
                "type": "plain_text_input", "action_id": "reason", "multiline": true,
                "max_length": 1000,
            },
        }],
    })
}

/// A reply to one user.
pub fn reply(sentence: &str) -> Value {
    Text::default().plain(sentence).slack()
}

fn with_buttons(text: &Text, buttons: Vec<Value>) -> Value {
    let mut message = text.slack();
    if let Some(blocks) = message["blocks"].as_array_mut() {
        blocks.push(json!({"type": "actions", "elements": buttons}));
    }
    message
}

fn button(action: &str, label: &str, style: Option<&str>, target: &Target) -> Value {
    let mut button = json!({
        "type": "button", "action_id": action, "text": plain(label),
        "value": json!(target).to_string(),
    });
    if let Some(style) = style {
        button["style"] = json!(style);
    }
    button
}

fn link_button(label: &str, url: &str) -> Value {
    json!({"type": "button", "action_id": "open", "text": plain(label), "url": url})
}

fn plain(text: &str) -> Value {
    json!({"type": "plain_text", "text": text})
}
