//! Agents with tools in the frameworks that need large downloads.

use anyhow::Result;

use crate::sdk::frameworks::passes;

#[tokio::test]
async fn pydantic_ai_pays_once_and_acts_once() -> Result<()> {
    passes("pydantic_ai").await
}

#[tokio::test]
async fn langchain_and_langgraph_pay_once_and_act_once() -> Result<()> {
    passes("langchain").await
}

#[tokio::test]
async fn langgraph_and_deepagents_rewind_to_match_an_uninterrupted_run() -> Result<()> {
    passes("langgraph").await
}

#[tokio::test]
async fn smolagents_pays_once_and_acts_once() -> Result<()> {
    passes("smolagents").await
}

#[tokio::test]
async fn vercel_ai_pays_once_and_acts_once() -> Result<()> {
    passes("vercel_ai").await
}

#[tokio::test]
async fn crewai_pays_once_and_acts_once() -> Result<()> {
    passes("crewai").await
}

#[tokio::test]
async fn the_claude_agent_sdk_pays_once_and_acts_once() -> Result<()> {
    passes("claude_agent_sdk").await
}

#[tokio::test]
async fn googles_adk_pays_once_and_acts_once() -> Result<()> {
    passes("google_adk").await
}

#[tokio::test]
async fn mini_swe_agent_continues_with_its_files() -> Result<()> {
    passes("mini_swe_agent").await
}
