//! The API endpoints that are passed to a provider.

/// An endpoint of OpenAI's, Anthropic's or Gemini's API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Endpoint {
    Chat,
    Responses,
    Compact,
    Embeddings,
    Messages,
    CountTokens,
    InputTokens,
    Conversations,
    GenerateContent,
    CountContent,
    EmbedContent,
    BatchEmbedContents,
}

impl Endpoint {
    /// The endpoints with a fixed path. Gemini's paths contain the model.
    pub const FIXED: [Self; 8] = [
        Self::Chat,
        Self::Responses,
        Self::Compact,
        Self::Embeddings,
        Self::Messages,
        Self::CountTokens,
        Self::InputTokens,
        Self::Conversations,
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
            Self::InputTokens => "/responses/input_tokens",
            Self::Conversations => "/conversations",
            Self::GenerateContent
            | Self::CountContent
            | Self::EmbedContent
            | Self::BatchEmbedContents => "/models",
        }
    }

    /// Its name in the record and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Chat => "chat",
            Self::Responses => "responses",
            Self::Compact => "compact",
            Self::Embeddings | Self::EmbedContent | Self::BatchEmbedContents => "embeddings",
            Self::Messages => "messages",
            Self::CountTokens | Self::InputTokens | Self::CountContent => "count_tokens",
            Self::Conversations => "conversations",
            Self::GenerateContent => "generate_content",
        }
    }

    pub fn is_anthropic(self) -> bool {
        matches!(self, Self::Messages | Self::CountTokens)
    }

    pub fn is_gemini(self) -> bool {
        matches!(
            self,
            Self::GenerateContent
                | Self::CountContent
                | Self::EmbedContent
                | Self::BatchEmbedContents
        )
    }

    /// Whether it belongs to OpenAI's Responses API.
    pub fn is_responses(self) -> bool {
        matches!(
            self,
            Self::Responses | Self::Compact | Self::InputTokens | Self::Conversations
        )
    }

    /// Whether providers bill it.
    pub fn is_metered(self) -> bool {
        !matches!(
            self,
            Self::CountTokens | Self::InputTokens | Self::CountContent | Self::Conversations
        )
    }

    pub fn has_output(self) -> bool {
        self.is_metered() && self.name() != "embeddings"
    }

    /// The top-level members of a request that can hold its output cap.
    pub fn cap_members(self) -> &'static [&'static str] {
        match self {
            Self::Chat => &["max_completion_tokens", "max_tokens"],
            Self::Responses => &["max_output_tokens"],
            Self::Messages => &["max_tokens"],
            _ => &[],
        }
    }

    /// The member of a request that holds the conversation. Must match
    /// `devart_private.conversation_member`.
    pub fn conversation_member(self) -> &'static str {
        match self {
            Self::Responses | Self::Compact | Self::InputTokens => "input",
            Self::Conversations => "items",
            Self::GenerateContent => "contents",
            _ => "messages",
        }
    }
}
