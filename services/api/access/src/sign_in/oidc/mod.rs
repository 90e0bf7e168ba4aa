//! Sign-in with OpenID Connect: the authorization code flow with PKCE and a nonce.

mod failure;
mod transport;

use std::collections::HashMap;

use anyhow::{Context, ensure};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use devart_api_base::config::IssuerArgs;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::issuer::claims::ClaimRules;
use devart_kit::config::comma_separated;
use devart_kit::secret::Secret;
use devart_kit::strong_secret::require_token;
use openidconnect::core::{
    CoreAuthenticationFlow, CoreClient, CoreGenderClaim, CoreProviderMetadata, CoreTokenResponse,
};
use openidconnect::{
    AccessToken, AdditionalClaims, AuthorizationCode, ClaimsVerificationError, ClientId,
    ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet, EndpointSet, IssuerUrl, Nonce,
    OAuth2TokenResponse, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, Scope,
    SubjectIdentifier, TokenResponse, UserInfoClaims,
};
use secrecy::ExposeSecret;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use super::account::OidcUser;
use transport::Transport;

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;

#[derive(Debug, Deserialize, Serialize)]
struct OtherClaims(HashMap<String, Value>);

impl AdditionalClaims for OtherClaims {}

/// The installation's identity provider.
pub struct Oidc {
    /// Shown on the login page.
    pub name: String,
    issuer: IssuerUrl,
    client_id: ClientId,
    client_secret: ClientSecret,
    callback: RedirectUrl,
    scopes: Vec<Scope>,
    extra_audiences: Vec<String>,
    rules: ClaimRules,
    transport: Transport,
}

impl Oidc {
    /// Returns `None` if no provider is configured. Sends no request, so the API can start while
    /// the provider is down.
    ///
    /// # Errors
    /// When a setting is missing or invalid.
    pub fn new(args: &IssuerArgs, public_url: &Url) -> anyhow::Result<Option<Self>> {
        let (issuer, client_id) = (args.oidc_issuer.trim(), args.oidc_client_id.trim());
        let secret = args.oidc_client_secret.expose_secret().trim();
        let settings = [issuer, client_id, secret];
        if settings == [""; 3] {
            return Ok(None);
        }
        ensure!(
            !settings.contains(&""),
            "API_OIDC_ISSUER, API_OIDC_CLIENT_ID and API_OIDC_CLIENT_SECRET must be set together"
        );
        let issuer = issuer_url(issuer)?;
        require_token("API_OIDC_CLIENT_SECRET", secret, issuer.as_str())?;
        let scopes = args.oidc_scopes.split([',', ' ']);
        let scopes = scopes.filter(|it| !matches!(*it, "" | "openid"));
        Ok(Some(Self {
            name: args.oidc_name.clone(),
            client_id: ClientId::new(client_id.to_owned()),
            client_secret: ClientSecret::new(secret.to_owned()),
            callback: RedirectUrl::from_url(public_url.join("auth/v1/oidc/callback")?),
            scopes: scopes.map(|it| Scope::new(it.to_owned())).collect(),
            extra_audiences: comma_separated(&args.oidc_extra_audiences),
            rules: ClaimRules::new(args),
            transport: Transport::new(issuer.url()).context("API_OIDC_ISSUER")?,
            issuer,
        }))
    }

    /// The provider's login page, for the browser whose cookie is `browser`.
    ///
    /// # Errors
    /// When the provider is down or misconfigured.
    pub async fn page(&self, state: &Secret, browser: &Secret) -> ApiResult<Url> {
        let client = self.discover().await?;
        let (state, nonce) = (CsrfToken::new(state.text()), nonce_of(browser));
        let verifier = PkceCodeVerifier::new(browser.text());
        let (page, _, _) = client
            .authorize_url(
                CoreAuthenticationFlow::AuthorizationCode,
                move || state,
                move || nonce,
            )
            .add_scopes(self.scopes.clone())
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&verifier))
            .url();
        Ok(page)
    }

    /// The user who returned with this authorization code.
    ///
    /// # Errors
    /// When the provider is down, or its response does not identify an allowed user.
    pub async fn user(&self, code: String, browser: &Secret) -> ApiResult<OidcUser> {
        let client = self.discover().await?;
        let request = client
            .exchange_code(AuthorizationCode::new(code))
            .map_err(|error| failure::unusable("has no token endpoint", &error))?
            .set_pkce_verifier(PkceCodeVerifier::new(browser.text()));
        let tokens = request.request_async(&self.transport).await;
        let tokens = tokens.map_err(failure::exchange)?;
        let (subject, token) = self.verify(&client, &tokens, browser)?;
        if !self.rules.allows_domain(&token) {
            return Err(ApiError::sign_in("oidc_wrong_domain"));
        }
        let info = match self.rules.is_complete(&token) {
            true => Value::Null,
            false => {
                self.user_info(&client, tokens.access_token(), &subject)
                    .await?
            }
        };
        Ok(OidcUser {
            issuer: self.issuer.as_str().to_owned(),
            subject: subject.as_str().to_owned(),
            email: self.rules.email(&token).or_else(|| self.rules.email(&info)),
            groups: self.rules.groups(&token, &info),
        })
    }

    /// Verifies an ID token, and returns its subject and all of its claims.
    fn verify(
        &self,
        client: &Client,
        tokens: &CoreTokenResponse,
        browser: &Secret,
    ) -> ApiResult<(SubjectIdentifier, Value)> {
        let token = tokens
            .id_token()
            .ok_or_else(|| ApiError::sign_in("oidc_no_id_token"))?;
        let verifier = client
            .id_token_verifier()
            .set_other_audience_verifier_fn(|it| self.extra_audiences.contains(it));
        let verified = token
            .claims(&verifier, &nonce_of(browser))
            .map_err(failure::verification)?;
        // A token of another application can list devart as an audience. The crate does not check
        // that.
        if verified.audiences().len() > 1
            && verified
                .authorized_party()
                .is_some_and(|it| *it != self.client_id)
        {
            let error = ClaimsVerificationError::InvalidAudience("azp is another client".into());
            return Err(failure::verification(error));
        }
        let subject = verified.subject().clone();
        // The crate's types keep only the standard claims.
        let text = token.to_string();
        let payload = text.split('.').nth(1);
        let payload = payload.and_then(|it| BASE64_URL_SAFE_NO_PAD.decode(it).ok());
        let claims = payload.and_then(|it| serde_json::from_slice::<Value>(&it).ok());
        Ok((subject, claims.ok_or_else(ApiError::internal)?))
    }

    /// Fetches the provider's metadata and keys. They are not cached, because sign-ins are rare and
    /// rate-limited, and a rotated key then works immediately.
    async fn discover(&self) -> ApiResult<Client> {
        let metadata =
            CoreProviderMetadata::discover_async(self.issuer.clone(), &self.transport).await;
        let client = CoreClient::from_provider_metadata(
            metadata.map_err(failure::discovery)?,
            self.client_id.clone(),
            Some(self.client_secret.clone()),
        );
        Ok(client.set_redirect_uri(self.callback.clone()))
    }

    /// Fetches the UserInfo claims, or returns null if the provider has no such endpoint. A failed
    /// request is an error, so that it is not mistaken for "no groups".
    async fn user_info(
        &self,
        client: &Client,
        token: &AccessToken,
        subject: &SubjectIdentifier,
    ) -> ApiResult<Value> {
        let Ok(request) = client.user_info(token.clone(), Some(subject.clone())) else {
            return Ok(Value::Null);
        };
        let claims: UserInfoClaims<OtherClaims, CoreGenderClaim> = request
            .request_async(&self.transport)
            .await
            .map_err(|error| failure::unusable("did not return your profile", &error))?;
        serde_json::to_value(claims).map_err(|_| ApiError::internal())
    }
}

fn issuer_url(text: &str) -> anyhow::Result<IssuerUrl> {
    let issuer = IssuerUrl::new(text.to_owned()).context("API_OIDC_ISSUER is not a valid URL")?;
    let url = issuer.url();
    let is_local = matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
    ensure!(
        url.scheme() == "https" || (url.scheme() == "http" && is_local),
        "API_OIDC_ISSUER must begin with https://, except on localhost"
    );
    ensure!(
        !url.path().contains("/.well-known/"),
        "API_OIDC_ISSUER must not include /.well-known/openid-configuration"
    );
    Ok(issuer)
}

/// The hash of the browser's cookie, as OpenID Connect Core 15.5.2 suggests.
fn nonce_of(browser: &Secret) -> Nonce {
    Nonce::new(hex::encode(browser.sha256()))
}
