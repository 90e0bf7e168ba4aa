//! A client's side of a conversation with the rewording mock, in the format of each API.

use super::*;

pub const ROUTES: [&str; 3] = ["chat/completions", "responses", "messages"];

/// A response, and the tool call in it.
pub struct Response {
    pub is_replayed: bool,
    pub body: Value,
    pub id: Value,
    pub tool: Option<String>,
    pub arguments: Value,
}

#[derive(Clone)]
pub struct Conversation {
    pub route: &'static str,
    pub is_streamed: bool,
    pub tools: Vec<&'static str>,
    pub messages: Vec<Value>,
    /// Further members of each request.
    pub members: Value,
}

impl Conversation {
    pub fn new(prompt: &str) -> Self {
        let messages = vec![json!({"role": "user", "content": prompt})];
        let tools = vec!["look_up", "send_email", "delete_all"];
        Self {
            route: ROUTES[0],
            is_streamed: false,
            tools,
            messages,
            members: json!({}),
        }
    }

    pub fn say(&mut self, text: &str) {
        self.messages.push(json!({"role": "user", "content": text}));
    }

    /// Its system prompt differs every time.
    pub fn request(&self) -> Value {
        let system = the_time();
        let tools = |tool: fn(&&str) -> Value| self.tools.iter().map(tool).collect::<Value>();
        let mut request = match self.route {
            "responses" => json!({
                "instructions": system, "input": self.messages, "max_output_tokens": 200,
                "tools": tools(|name| json!({"type": "function", "name": name})),
            }),
            "messages" => json!({
                "system": system, "messages": self.messages, "max_tokens": 200,
                "tools": tools(|name| json!({"name": name, "input_schema": {"type": "object"}})),
            }),
            _ => {
                let system = [json!({"role": "system", "content": system})];
                let messages = [&system[..], &self.messages].concat();
                let tools = tools(|name| json!({"type": "function", "function": {"name": name}}));
                json!({"messages": messages, "max_tokens": 200, "tools": tools})
            }
        };
        request["model"] = json!("smart");
        request["stream"] = json!(self.is_streamed);
        for (name, value) in self.members.as_object().into_iter().flatten() {
            request[name] = value.clone();
        }
        request
    }

    /// Calls the model, and appends its response.
    pub async fn ask(&mut self, attempt: &Attempt<'_>) -> Result<Response> {
        let path = format!("/v1/{}", self.route);
        let answer = attempt.client.post(&path, self.request()).await?;
        assert_eq!(answer.status, 200, "{}", answer.text);
        let mut body = answer.body.clone();
        if self.is_streamed {
            let stored = format!(
                "from devart.model_call_bodies('{}')",
                answer.header("x-devart-call-id")
            );
            attempt.world.until(&format!("select true {stored}")).await;
            body = attempt
                .world
                .value(&format!("select response {stored}"))
                .await?;
        }
        // Reasoning comes before the text or the tool call.
        let thinks = body["content"][0]["type"] == "thinking";
        let reasons = body["output"][0]["type"] == "reasoning";
        if reasons {
            self.messages.push(body["output"][0].clone());
        }
        let (message, id, call) = match self.route {
            "responses" => (body["output"][usize::from(reasons)].clone(), "/call_id", ""),
            "messages" => (
                json!({"role": "assistant", "content": body["content"]}),
                if thinks {
                    "/content/1/id"
                } else {
                    "/content/0/id"
                },
                if thinks { "/content/1" } else { "/content/0" },
            ),
            _ => (
                body["choices"][0]["message"].clone(),
                "/tool_calls/0/id",
                "/tool_calls/0/function",
            ),
        };
        let [id, call] = [id, call].map(|it| message.pointer(it).cloned().unwrap_or_default());
        assert!(answer.text.contains(id.as_str().unwrap_or_default()));
        self.messages.push(message);
        Ok(Response {
            is_replayed: answer.header("x-devart-replayed") == "true",
            tool: call["name"].as_str().map(str::to_owned),
            arguments: call["arguments"]
                .as_str()
                .map_or(Ok(call["input"].clone()), str::parse)?,
            id,
            body,
        })
    }

    pub fn answer(&mut self, response: &Response, result: &str) {
        let id = &response.id;
        self.messages.push(match self.route {
            "responses" => json!({"type": "function_call_output", "call_id": id, "output": result}),
            "messages" => json!({"role": "user", "content": [
                {"type": "tool_result", "tool_use_id": id, "content": result}]}),
            _ => json!({"role": "tool", "tool_call_id": id, "content": result}),
        });
    }
}
