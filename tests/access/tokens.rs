//! Tokens of other issuers, and those that others check: whose count, and whose do not.

use anyhow::{Context, Result};
use devart_kit::auth::generate_signing_key;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header};
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::caller::{JWT_SECRET, seconds_from_now, sign};
use crate::support::issuer::{Issuer, Key};
use crate::support::wait::eventually;
use crate::support::{Caller, Database};

/// What a good token of this person says.
fn claims(person: Caller) -> Result<Value> {
    Ok(serde_json::from_str(&person.claims())?)
}

fn with(claims: &Value, name: &str, value: Value) -> Value {
    let mut claims = claims.clone();
    claims[name] = value;
    claims
}

/// An API to which this issuer's people may come.
async fn api_beside(db: &Database, issuer: &Issuer) -> Result<Api> {
    let url = issuer.url();
    let settings = [("SUPABASE_JWKS_URL", url.as_str())];
    Api::start_with(&db.authenticator_url(), &settings).await
}

/// What the API answers to somebody with this token.
async fn status(api: &Api, token: &str) -> Result<u16> {
    let answer = api.anonymous.with_token(token).get("/api/me").await?;
    if answer.status != 200 {
        answer.problem(answer.status);
    }
    Ok(answer.status)
}

#[tokio::test]
async fn only_tokens_signed_by_a_published_key_are_accepted() -> Result<()> {
    let db = Database::create().await?;
    let (elliptic, rsa) = (Key::es256("a")?, Key::rs256("b")?);
    let issuer = Issuer::start(&[&elliptic, &rsa]).await?;
    let api = api_beside(&db, &issuer).await?;
    let claims = claims(db.person("viewer").await?)?;
    let good = elliptic.sign(&claims)?;
    for token in [&good, &rsa.sign(&claims)?, &sign(&claims, JWT_SECRET)] {
        assert_eq!(status(&api, token).await?, 200);
    }
    let (unsigned, _) = good.rsplit_once('.').context("three parts")?;
    let (_, payload) = unsigned.split_once('.').context("three parts")?;
    // The public key as a secret, which everybody has.
    let public = EncodingKey::from_secret(rsa.public.as_bytes()).expect("a secret");
    let mut header = Header::new(Algorithm::HS256);
    header.kid = Some(rsa.id.clone());
    let long = with(&claims, "user_metadata", "x".repeat(20_000).into());
    for (what, token) in [
        (
            "expired",
            elliptic.sign(&with(&claims, "exp", json!(seconds_from_now(-1))))?,
        ),
        (
            "not yet valid",
            rsa.sign(&with(&claims, "nbf", json!(seconds_from_now(600))))?,
        ),
        (
            "of another audience",
            rsa.sign(&with(&claims, "aud", json!("anon")))?,
        ),
        (
            "of another issuer",
            elliptic.sign(&with(&claims, "iss", json!("evil")))?,
        ),
        // {"alg":"none","kid":"a"}
        (
            "unsigned",
            format!("eyJhbGciOiJub25lIiwia2lkIjoiYSJ9.{payload}."),
        ),
        (
            "RS256 as HS256",
            jsonwebtoken::encode(&header, &claims, &public)?,
        ),
        (
            "of a key of another kind",
            elliptic.sign_as(Some("b"), &claims)?,
        ),
        ("of another key of that id", Key::es256("a")?.sign(&claims)?),
        ("of an unknown key", elliptic.sign_as(Some("c"), &claims)?),
        ("of no key", elliptic.sign_as(None, &claims)?),
        ("without its signature", unsigned.to_owned()),
        ("cut in its signature", good[..good.len() - 10].to_owned()),
        ("cut in its claims", good[..good.len() / 2].to_owned()),
        ("too long", elliptic.sign(&long)?),
    ] {
        assert_eq!(status(&api, &token).await?, 401, "{what}");
    }
    assert_eq!(
        issuer.asked(),
        2,
        "once for all, and once for the unknown key"
    );
    Ok(())
}

#[tokio::test]
async fn a_new_key_counts_at_once_and_the_old_one_while_it_is_published() -> Result<()> {
    let db = Database::create().await?;
    let (old, new, namesake) = (Key::es256("old")?, Key::es256("new")?, Key::es256("new")?);
    let issuer = Issuer::start(&[&old]).await?;
    let api = api_beside(&db, &issuer).await?;
    let claims = claims(db.person("viewer").await?)?;
    assert_eq!(status(&api, &old.sign(&claims)?).await?, 200);
    issuer.publish(&[&old, &new, &namesake])?;
    for key in [&new, &old, &namesake] {
        assert_eq!(status(&api, &key.sign(&claims)?).await?, 200, "{}", key.id);
    }
    assert_eq!(issuer.asked(), 2);
    // Whoever invents ids does not make us ask again and again.
    for id in 0..20 {
        let invented = new.sign_as(Some(id.to_string().as_str()), &claims)?;
        assert_eq!(status(&api, &invented).await?, 401);
    }
    assert_eq!(issuer.asked(), 2);
    Ok(())
}

#[tokio::test]
async fn key_set_outage_neither_accepts_tokens_nor_calls_them_invalid() -> Result<()> {
    let db = Database::create().await?;
    let key = Key::es256("a")?;
    let claims = claims(db.person("viewer").await?)?;
    let token = key.sign(&claims)?;
    let issuer = Issuer::start(&[&key]).await?;
    for body in ["<html>We are being deployed", &" ".repeat(10 * 1024 * 1024)] {
        issuer.say(body);
        let api = api_beside(&db, &issuer).await?;
        assert_eq!(status(&api, &token).await?, 503);
        assert_eq!(status(&api, &sign(&claims, JWT_SECRET)).await?, 200);
        issuer.publish(&[&key])?;
        eventually("the keys are there again", async || {
            (status(&api, &token).await.ok()? == 200).then_some(())
        })
        .await;
    }
    let away = issuer.url();
    drop(issuer);
    let settings = [("SUPABASE_JWKS_URL", away.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    assert_eq!(status(&api, &token).await?, 503);
    Ok(())
}

#[tokio::test]
async fn valid_token_does_not_keep_a_revoked_role() -> Result<()> {
    let db = Database::create().await?;
    let key = Key::rs256("a")?;
    let issuer = Issuer::start(&[&key]).await?;
    let api = api_beside(&db, &issuer).await?;
    let claims = claims(db.person("supervisor").await?)?;
    // What a token says of the person's role in devart counts for nothing.
    let claims = with(&claims, "app_role", json!("admin"));
    let person = api.anonymous.with_token(&key.sign(&claims)?);
    let task = json!({"title": "t"});
    person.post("/api/tasks", task.clone()).await?.expect(201);
    sqlx::query("update devart.user_roles set role = 'viewer'")
        .execute(&db.owner)
        .await?;
    let refused = person.post("/api/tasks", task).await?;
    assert_eq!(refused.problem(403), "forbidden");
    Ok(())
}

#[tokio::test]
async fn signing_key_is_published_and_verifies_issued_tokens() -> Result<()> {
    const KEYS: &str = "/auth/v1/.well-known/jwks.json";
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let key = generate_signing_key();
    let settings = [
        ("API_JWT_ALGORITHM", "ES256"),
        ("API_JWT_SIGNING_KEY", &*key),
    ];
    let signs = Api::start_with(&db.authenticator_url(), &settings).await?;
    let exchanged = signs
        .agent(&agent)
        .post("/api/agents/token", json!({}))
        .await?;
    let exchanged = exchanged.expect(200);
    let token = exchanged["access_token"].as_str().context("a token")?;

    let published = signs.anonymous.get(KEYS).await?.expect(200);
    let published: JwkSet = serde_json::from_value(published)?;
    let header = jsonwebtoken::decode_header(token)?;
    assert_eq!(header.alg, Algorithm::ES256);
    let key = published
        .find(&header.kid.context("an id")?)
        .context("its key")?;
    let (message, signature) = token.rsplit_once('.').context("three parts")?;
    let key = DecodingKey::from_jwk(key)?;
    let is_good = jsonwebtoken::crypto::verify(signature, message.as_bytes(), &key, header.alg)?;
    assert!(is_good);

    let url = format!("{}{KEYS}", signs.url);
    let settings = [("SUPABASE_JWKS_URL", url.as_str())];
    let checks = Api::start_with(&db.authenticator_url(), &settings).await?;
    for api in [&signs, &checks] {
        assert_eq!(status(api, token).await?, 200);
    }
    let by_secret = checks.anonymous.get(KEYS).await?.expect(200);
    assert_eq!(by_secret, json!({"keys": []}));
    Ok(())
}
