//! The API endpoints that are passed to a provider.

/// An endpoint of OpenAI's or Anthropic's API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Endpoint {
    Chat,
    Responses,
    Compact,
    Embeddings,
    Messages,
    CountTokens,
}

impl Endpoint {
    pub const ALL: [Self; 6] = [
        Self::Chat,
        Self::Responses,
        Self::Compact,
        Self::Embeddings,
        Self::Messages,
        Self::CountTokens,
    ];

    /// The path after `/v1`.
    pub fn path(self) -> &'static str {
        match self {
            Self::Chat => "/chat/completions",
            Self::Responses => "/responses",
            Self::Compact => "/responses/compact",
            Self::Embeddings => "/embeddings",
            Self::Messages => "/messages",
            Self::CountTokens => "/messages/count_tokens",
        }
    }

    /// Its name in the record and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Chat => "chat",
            Self::Responses => "responses",
            Self::Compact => "compact",
            Self::Embeddings => "embeddings",
            Self::Messages => "messages",
            Self::CountTokens => "count_tokens",
        }
    }

    pub fn is_anthropic(self) -> bool {
        matches!(self, Self::Messages | Self::CountTokens)
    }

    /// Whether it belongs to OpenAI's Responses API.
    pub fn is_responses(self) -> bool {
        matches!(self, Self::Responses | Self::Compact)
    }

    pub fn has_output(self) -> bool {
        !matches!(self, Self::Embeddings | Self::CountTokens)
    }

    /// The members of a request that can hold its output cap.
    pub fn cap_members(self) -> &'static [&'static str] {
        match self {
            Self::Chat => &["max_completion_tokens", "max_tokens"],
            Self::Responses => &["max_output_tokens"],
            Self::Messages => &["max_tokens"],
            Self::Compact | Self::Embeddings | Self::CountTokens => &[],
        }
    }

    /// The member of a request that holds the conversation. `devart.model_call_bodies` agrees.
    pub fn conversation_member(self) -> &'static str {
        match self {
            Self::Responses | Self::Compact => "input",
            _ => "messages",
        }
    }
}
