//! Random runs of a handler that pays a list of invoices, with crashes, timeouts, withdrawals and
//! renames. The oracle knows the intended payments, and answers each question truthfully.

use devart_tests::in_two_sizes;

use super::*;
use crate::support::dice::{self, Dice};

const INVOICES: [&str; 3] = ["INV-1001", "INV-1002", "INV-1003"];

/// Where the agent learns which invoice to pay.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Place {
    SystemPrompt,
    /// A tool reads it from the context.
    ToolResult,
    /// The user message names it, and the tool reads it from the context.
    Context,
    /// The user message names it, and the tool is a closure.
    Closure,
    /// The user message names it, and a child task pays it.
    Child,
}

#[derive(Debug)]
struct Handler {
    place: Place,
    /// Whether each attempt reads only the unpaid invoices.
    shrinks: bool,
    needs_approval: bool,
    has_request_id: bool,
    tool: &'static str,
    faults: u32,
    current: &'static str,
    paid: Vec<String>,
    withdrawn: Vec<&'static str>,
}

impl Handler {
    fn new(dice: &mut Dice, place: Place) -> Self {
        Self {
            place,
            shrinks: place != Place::Child && dice.roll(4) > 0,
            needs_approval: dice.roll(2) == 0,
            has_request_id: dice.roll(4) == 0,
            tool: "pay",
            faults: 3,
            current: "",
            paid: Vec::new(),
            withdrawn: Vec::new(),
        }
    }

    fn has_paid(&self, invoice: &str) -> bool {
        self.paid.iter().any(|it| it == invoice)
    }

    fn meets_fault(&mut self, dice: &mut Dice) -> bool {
        let is_now = self.faults > 0 && dice.roll(4) == 0;
        self.faults -= u32::from(is_now);
        is_now
    }

    /// Returns whether the handler has returned. Otherwise it has crashed, or its task waits.
    async fn run(&mut self, attempt: &mut Attempt<'_>, dice: &mut Dice) -> Result<bool> {
        for invoice in INVOICES {
            if self.withdrawn.contains(&invoice) || self.shrinks && self.has_paid(invoice) {
                continue;
            }
            self.current = invoice;
            if !self.run_agent(attempt, dice).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn run_agent(&mut self, attempt: &mut Attempt<'_>, dice: &mut Dice) -> Result<bool> {
        let invoice = self.current;
        let (system, user) = match self.place {
            Place::SystemPrompt => (format!("The invoice is {invoice}."), "Pay it.".to_owned()),
            Place::ToolResult => ("You pay invoices.".to_owned(), "Pay it.".to_owned()),
            _ => (the_time(), format!("Pay {invoice}.")),
        };
        let mut messages = vec![
            json!({"role": "system", "content": system}),
            json!({"role": "user", "content": user}),
        ];
        loop {
            let reply = self.reply(&messages);
            let tools = ["current_invoice", self.tool];
            let Some(message) = ask_scripted(attempt, &messages, &tools, reply).await? else {
                return Ok(false);
            };
            let call = message["tool_calls"][0].clone();
            let Some(tool) = call["function"]["name"].as_str() else {
                return Ok(true);
            };
            let arguments = call["function"]["arguments"]
                .as_str()
                .context("arguments")?;
            let result = self.call(attempt, dice, tool, arguments.parse()?).await?;
            let Some(result) = result.filter(|_| !self.meets_fault(dice)) else {
                return Ok(false);
            };
            let result = json!({"role": "tool", "tool_call_id": call["id"], "content": result});
            messages.extend([message, result]);
        }
    }

    /// A model that knows only what the request says, rewords its note, and retries after an error.
    fn reply(&self, messages: &[Value]) -> Value {
        let text = |message: &Value| message["content"].as_str().unwrap_or_default().to_owned();
        let texts: Vec<String> = messages.iter().map(text).collect();
        let is_named = |invoice: &&str| texts.iter().any(|it| it.contains(invoice));
        let last = texts.last().map_or("", String::as_str);
        let Some(invoice) = INVOICES.into_iter().find(is_named) else {
            return tool_call("current_invoice", &json!({}));
        };
        if messages.len() > 2 && !last.contains("INV-") && !last.contains("504") {
            return json!({"role": "assistant", "content": "Done."});
        }
        let arguments = match self.place {
            Place::Context | Place::Closure => json!({}),
            _ => json!({"invoice": invoice, "note": format!("Thanks {}", Uuid::now_v7())}),
        };
        tool_call(self.tool, &arguments)
    }

    async fn call(
        &mut self,
        attempt: &mut Attempt<'_>,
        dice: &mut Dice,
        tool: &str,
        arguments: Value,
    ) -> Result<Option<String>> {
        let invoice = arguments["invoice"].as_str().unwrap_or(self.current);
        if self.place == Place::Child {
            let create = format!(
                "select devart.create_task('{invoice}', payload => '{arguments}',
                     parent_task_id => '{}', required_capabilities => '{{children}}',
                     idempotency_key => 'devart:child:' || md5('{arguments}') || '@{}')",
                attempt.claim.task_id,
                dice.roll(1000)
            );
            let world = attempt.world;
            run_sql(
                &mut world.db.session_as(world.agent.caller()).await?,
                create,
            )
            .await?;
            return Ok(Some("Created.".to_owned()));
        }
        attempt.context = match self.place {
            Place::ToolResult | Place::Context => json!({"invoice": self.current}),
            _ => json!({}),
        };
        if self.has_request_id {
            attempt.context["request_id"] = json!(attempt.claim.lease_token);
        }
        let is_payment = tool != "current_invoice";
        let effect = if is_payment { "once" } else { "idempotent" };
        let asks = is_payment && self.needs_approval;
        let permit = attempt.begin_as(tool, &arguments, effect, asks).await?;
        match permit["verdict"].as_str() {
            Some("run") => (),
            Some("replay") => {
                let text = permit["error"].as_str().or(permit["result"].as_str());
                return Ok(text.map(str::to_owned));
            }
            _ => return Ok(None),
        }
        let mut result = json!(self.current).to_string();
        if is_payment {
            self.paid.push(invoice.to_owned());
            if self.meets_fault(dice) {
                attempt.finish(&permit, "error => '504'").await?;
                return Ok(Some("504".to_owned()));
            }
            result = json!("Paid.").to_string();
        }
        attempt.finish(&permit, &format!("'{result}'")).await?;
        Ok(Some(result))
    }

    fn decision(&mut self, request: &Value, dice: &mut Dice) -> &'static str {
        let detail = &request["detail"];
        let is_same = if let Some(changed) = detail["changed"].as_array() {
            changed.iter().all(|it| it["field"] == "request_id")
        } else if detail["repeats"].is_array() {
            self.has_paid(self.current)
        } else {
            assert_eq!(request["subject"], "command", "{request}");
            if self.shrinks && self.meets_fault(dice) {
                self.withdrawn.push(self.current);
            }
            false
        };
        if is_same { "reject" } else { "approve" }
    }
}

async fn play(world: &World, dice: &mut Dice, place: Place) -> Result<()> {
    let mut attempt = Attempt::first(world, false).await?;
    let mut handler = Handler::new(dice, place);
    for _ in 0..60 {
        if handler.run(&mut attempt, dice).await? {
            queue::complete(&world.db.owner, &attempt.claim).await?;
        }
        if place != Place::Child && dice.roll(12) == 0 {
            handler.tool = "pay_invoice";
        }
        match attempt.status().await?.as_str() {
            "IN_PROGRESS" => attempt.crash().await?,
            "AWAITING_APPROVAL" => {
                let decision = handler.decision(&attempt.pending().await?, dice);
                attempt.vote(decision).await?;
                if attempt.status().await? == "TODO" {
                    attempt.next().await?;
                }
            }
            _ => (),
        }
        if attempt.status().await? != "IN_PROGRESS" {
            break;
        }
    }
    let task = "select array[status::text, last_error] from devart.tasks where id = TASK";
    let task = attempt.value(task).await?;
    assert_eq!(task[0], "DONE", "{task} {handler:?}");
    let children = "array(select title from devart.tasks where parent_task_id = TASK)";
    let children = attempt.value(&format!("select {children}")).await?;
    let mut paid: Vec<String> = serde_json::from_value(children)?;
    paid.extend(handler.paid.iter().cloned());
    paid.sort();
    let mut intended = INVOICES.to_vec();
    intended.retain(|it| !handler.withdrawn.contains(it));
    assert_eq!(paid, intended, "{handler:?}");
    Ok(())
}

in_two_sizes!(
    each_intended_payment_is_made_once_and_a_withdrawn_one_never,
    1,
    4
);
async fn each_intended_payment_is_made_once_and_a_withdrawn_one_never(rounds: usize) -> Result<()> {
    let world = start().await?;
    world.db.set("max_rescues", json!(100)).await?;
    let mut dice = Dice::new(dice::seed("lists")?);
    let places = [
        Place::SystemPrompt,
        Place::ToolResult,
        Place::Context,
        Place::Closure,
        Place::Child,
    ];
    for place in places.repeat(rounds) {
        play(&world, &mut dice, place).await?;
    }
    Ok(())
}
