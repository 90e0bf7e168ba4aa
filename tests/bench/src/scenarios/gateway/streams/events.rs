//! The events of a streamed reply, in the format of each API.

use serde_json::{Value, json};

use crate::scenarios::gateway::client::{CHAT, GEMINI, MESSAGES, RESPONSES};

/// The events of one reply.
pub struct Events {
    route: &'static str,
    id: String,
    texts: u32,
}

impl Events {
    /// For a request to this path of a provider.
    pub fn of(path: &str) -> Self {
        let known = [CHAT, RESPONSES, MESSAGES];
        Self {
            route: known.into_iter().find(|it| *it == path).unwrap_or(GEMINI),
            id: format!("{:032x}", rand::random::<u128>()),
            texts: 0,
        }
    }

    pub fn opening(&mut self) -> String {
        match self.route {
            CHAT => self.chunk(r#""delta":{"role":"assistant","content":""}"#, "null"),
            RESPONSES => named(json!({"type": "response.created", "response": {
                "id": self.id, "status": "in_progress", "output": [],
            }})),
            MESSAGES => {
                let start = named(json!({"type": "message_start", "message": {
                    "id": self.id, "role": "assistant", "content": [],
                    "usage": {"input_tokens": 1000, "output_tokens": 1},
                }}));
                let block = json!({"type": "text", "text": ""});
                let block =
                    json!({"type": "content_block_start", "index": 0, "content_block": block});
                start + &named(block)
            }
            _ => self.candidate("", ""),
        }
    }

    /// The text must need no escapes.
    pub fn text(&mut self, text: &str) -> String {
        self.texts += 1;
        let (id, number) = (&self.id, self.texts);
        match self.route {
            CHAT => self.chunk(&format!(r#""delta":{{"content":"{text}"}}"#), "null"),
            RESPONSES => format!(
                "event: response.output_text.delta\n\
                 data: {{\"type\":\"response.output_text.delta\",\"sequence_number\":{number},\
                 \"item_id\":\"msg_{id}\",\"output_index\":0,\"content_index\":0,\
                 \"delta\":\"{text}\",\"logprobs\":[],\"obfuscation\":\"{}\"}}\n\n",
                padding()
            ),
            MESSAGES => format!(
                "event: content_block_delta\n\
                 data: {{\"type\":\"content_block_delta\",\"index\":0,\
                 \"delta\":{{\"type\":\"text_delta\",\"text\":\"{text}\"}}}}\n\n"
            ),
            _ => self.candidate(text, ""),
        }
    }

    pub fn closing(&self) -> String {
        let usage = json!({"input_tokens": 1000, "output_tokens": self.texts});
        match self.route {
            CHAT => {
                let usage = json!({"prompt_tokens": 1000, "completion_tokens": self.texts});
                let usage = json!({"id": self.id, "choices": [], "usage": usage});
                let stop = self.chunk(r#""delta":{}"#, r#""stop""#);
                format!("{stop}data: {usage}\n\ndata: [DONE]\n\n")
            }
            RESPONSES => {
                // These four events each repeat the whole text.
                let text = "some text ".repeat(self.texts as usize);
                let part = json!({"type": "output_text", "text": text});
                let item = json!({"type": "message", "role": "assistant", "content": [part]});
                let response =
                    json!({"id": self.id, "status": "completed", "output": [item], "usage": usage});
                let events = [
                    json!({"type": "response.output_text.done", "text": text}),
                    json!({"type": "response.content_part.done", "part": part}),
                    json!({"type": "response.output_item.done", "item": item}),
                    json!({"type": "response.completed", "response": response}),
                ];
                events.map(named).concat()
            }
            MESSAGES => {
                let stop = json!({"stop_reason": "end_turn"});
                let events = [
                    json!({"type": "content_block_stop", "index": 0}),
                    json!({"type": "message_delta", "delta": stop, "usage": usage}),
                    json!({"type": "message_stop"}),
                ];
                events.map(named).concat()
            }
            _ => self.candidate("", r#""finishReason": "STOP","#),
        }
    }

    fn chunk(&self, delta: &str, reason: &str) -> String {
        format!(
            "data: {{\"id\":\"chatcmpl-{}\",\"object\":\"chat.completion.chunk\",\
             \"created\":1790000000,\"model\":\"gpt-4o\",\"choices\":[{{\"index\":0,{delta},\
             \"logprobs\":null,\"finish_reason\":{reason}}}],\"usage\":null,\
             \"obfuscation\":\"{}\"}}\n\n",
            self.id,
            padding()
        )
    }

    fn candidate(&self, text: &str, reason: &str) -> String {
        let (id, output, total) = (&self.id, self.texts, self.texts + 1000);
        format!(
            "data: {{\"candidates\": [{{\"content\": {{\"parts\": [{{\"text\": \"{text}\"}}],\
             \"role\": \"model\"}},{reason}\"index\": 0}}],\"usageMetadata\": {{\
             \"promptTokenCount\": 1000,\"candidatesTokenCount\": {output},\
             \"totalTokenCount\": {total},\"promptTokensDetails\": [{{\"modality\": \"TEXT\",\
             \"tokenCount\": 1000}}]}},\"modelVersion\": \"gemini\",\"responseId\": \"{id}\"}}\r\n\r\n"
        )
    }
}

fn named(event: Value) -> String {
    let name = event["type"].as_str().unwrap_or_default();
    format!("event: {name}\ndata: {event}\n\n")
}

fn padding() -> String {
    format!("{:x}", rand::random::<u64>() >> rand::random_range(0..60))
}
