//! The protocol's requests, for one caller and server. Only tools are offered.

use std::sync::{Arc, OnceLock};

use rmcp::model::{
    CacheScope, CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock,
    Implementation, ListToolsResult, PaginatedRequestParams, ServerCapabilities, ServerConfig,
};
use rmcp::service::RequestContext;
use rmcp::{ErrorData, RoleServer, ServerHandler};

use super::call::Call;
use crate::error::GatewayError;

#[derive(Clone)]
pub struct Handler {
    pub call: Call,
    /// An error that the client gets as an HTTP status. As a tool's error it would reach the model,
    /// and a replay would differ.
    pub refusal: Arc<OnceLock<GatewayError>>,
}

impl Handler {
    fn refuse(&self, error: GatewayError) -> ErrorData {
        ErrorData::internal_error(self.refusal.get_or_init(|| error).message.clone(), None)
    }
}

impl ServerHandler for Handler {
    fn get_info(&self) -> ServerConfig {
        let info = Implementation::new(&self.call.server.name, env!("CARGO_PKG_VERSION"));
        let mut config = ServerConfig::new(ServerCapabilities::builder().enable_tools().build());
        config.instructions = self.call.server.instructions();
        config.with_server_info(info)
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        let Call { server, caller, .. } = &self.call;
        let tools = self
            .call
            .list()
            .await
            .map_err(|error| self.refuse(error))??;
        let offered = server.store.offered_tools(caller, &server.name).await;
        let offered = offered.map_err(|error| self.refuse(GatewayError::database(&error)))?;
        let offered = offered.ok_or_else(|| self.refuse(caller.rejected()))?;
        let tools = tools
            .iter()
            .filter(|tool| offered.iter().any(|name| *name == tool.name));
        let listed = ListToolsResult::with_all_items(tools.cloned().collect());
        Ok(listed.with_ttl_ms(0).with_cache_scope(CacheScope::Private))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        _: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let arguments = request.arguments.unwrap_or_default();
        // In a task of its own, so that it is recorded even if the client disconnects.
        let call = self.call.clone().run(request.name.into_owned(), arguments);
        let reply = self.call.gateway.tasks.spawn(call).await;
        let reply = reply.map_err(|error| ErrorData::internal_error(error.to_string(), None))?;
        let reply = reply.map_err(|error| self.refuse(error))?;
        let result = match reply.result {
            Some(json) => serde_json::from_str(&json)
                .map_err(|error| ErrorData::internal_error(error.to_string(), None))?,
            None => CallToolResult::error(Vec::from_iter(reply.error.map(ContentBlock::text))),
        };
        Ok(result.into())
    }
}
