//! Asks the token service of a registry for a token.
//!
//! The client of `oci-client` does that only on the registry's own host, but many registries have
//! their token service on another one.

use super::Failure;
use crate::http_client::{SILENCE, USER_AGENT, is_safe};
use crate::modules::cue::routes::Location;
use oci_client::secrets::RegistryAuth;
use reqwest::header::WWW_AUTHENTICATE;
use reqwest::redirect::{Attempt, Policy};
use reqwest::{Client, Response};
use serde::Deserialize;
use url::Url;

const MAX_REDIRECTS: usize = 5;

#[derive(Deserialize)]
struct Answer {
    token: Option<String>,
    access_token: Option<String>,
}

/// Returns a token that may pull from the repository.
pub(super) async fn ask(
    location: &Location,
    credentials: &RegistryAuth,
) -> Result<RegistryAuth, Failure> {
    let login = match credentials {
        RegistryAuth::Basic(user, password) => Some((user, password)),
        RegistryAuth::Anonymous => None,
        RegistryAuth::Bearer(_) => return Err(Failure::Unauthorized),
    };
    let client = Client::builder()
        .user_agent(USER_AGENT)
        .redirect(Policy::custom(stay_on_host))
        .timeout(SILENCE)
        .build()?;

    let mut service = find_service(&client, location).await?;
    let scope = format!("repository:{}:pull", location.repository);
    service.query_pairs_mut().append_pair("scope", &scope);

    let mut request = client.get(service);
    if let Some((user, password)) = login {
        request = request.basic_auth(user, Some(password));
    }
    let response = request.send().await?;
    match response.status().as_u16() {
        200 => {}
        401 | 403 => return Err(Failure::Unauthorized),
        code => return Err(Failure::of_status("the registry's token service", code)),
    }

    let answer = serde_json::from_slice::<Answer>(&response.bytes().await?).ok();
    let token = answer.and_then(|it| it.token.or(it.access_token));
    token
        .map(RegistryAuth::Bearer)
        .ok_or_else(Failure::no_token)
}

/// Follows only the redirects that keep the scheme, the host and the port.
fn stay_on_host(attempt: Attempt<'_>) -> reqwest::redirect::Action {
    let earlier = attempt.previous();
    let stays = earlier
        .iter()
        .all(|it| it.origin() == attempt.url().origin());
    if stays && earlier.len() <= MAX_REDIRECTS {
        attempt.follow()
    } else {
        attempt.stop()
    }
}

/// Returns the address of the token service. A registry with public repositories names it only for
/// a private one, and a registry that hides its private repositories names it only at `/v2/`.
async fn find_service(client: &Client, location: &Location) -> Result<Url, Failure> {
    let scheme = if location.uses_tls { "https" } else { "http" };
    let entry = format!("{scheme}://{}/v2/", location.host);
    let manifest = format!("{entry}{}/manifests/{}", location.repository, location.tag);

    let mut failure = Failure::Unauthorized;
    for address in [manifest, entry] {
        let response = client.get(address).send().await?;
        if let Some(service) = service_in(&response) {
            return Ok(service);
        }

        let refusal = Failure::of_status("the registry", response.status().as_u16());
        if matches!(refusal, Failure::Passing(_)) {
            failure = refusal;
        }
    }
    Err(failure)
}

/// Returns the token service that the challenge of a response names, if a password may go there.
fn service_in(response: &Response) -> Option<Url> {
    let header = response.headers().get(WWW_AUTHENTICATE)?.to_str().ok()?;
    let challenges = http_auth::parse_challenges(header).ok()?;
    let bearer = challenges
        .iter()
        .find(|it| it.scheme.eq_ignore_ascii_case("bearer"))?;
    let parameter = |name: &str| {
        let mut all = bearer.params.iter();
        let (_, value) = all.find(|(key, _)| key.eq_ignore_ascii_case(name))?;
        Some(value.to_unescaped())
    };

    let mut realm = Url::parse(&parameter("realm")?).ok().filter(is_safe)?;
    realm
        .query_pairs_mut()
        .extend_pairs(parameter("service").map(|it| ("service", it)));
    Some(realm)
}
