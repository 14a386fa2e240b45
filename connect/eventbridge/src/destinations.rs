//! The operations on API destinations, of which targets make webhooks.

use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, object};
use crate::objects::{DESTINATION, Objects};
use crate::shape::Shape::{self, Choice, Integer};
use crate::shape::{ARN, DESCRIPTION, Member, NAME, URL};
use crate::uses::{self, Services, Use};

const METHOD: Shape = Choice("POST GET HEAD OPTIONS PUT PATCH DELETE");
const RATE: Member = ("InvocationRateLimitPerSecond", Integer(1, 1_000_000));
pub(crate) const CREATE: &[Member] = &[
    NAME,
    DESCRIPTION,
    RATE,
    ("ConnectionArn!", ARN),
    ("InvocationEndpoint!", URL),
    ("HttpMethod!", METHOD),
];
pub(crate) const UPDATE: &[Member] =
    &[NAME, DESCRIPTION, RATE, ("ConnectionArn", ARN), ("InvocationEndpoint", URL), ("HttpMethod", METHOD)];

pub(crate) async fn create(call: &Call) -> Answer {
    let services = Services::read(call).await?;
    save(call, &services, &services.destinations.created().await?).await
}

pub(crate) async fn describe(call: &Call) -> Answer {
    let destinations = Objects::read(call, DESTINATION).await?;
    let destination = destinations.named()?;
    Ok(listed(destination).with("Description", destination.filled("Description")))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let destinations = Objects::read(call, DESTINATION).await?;
    call.page(
        "ApiDestinations",
        destinations.visible().map(|(name, it)| (name.clone(), listed(it))).collect(),
    )
}

pub(crate) async fn update(call: &Call) -> Answer {
    let services = Services::read(call).await?;
    let receipt = save(call, &services, &services.destinations.updated()?).await?;
    uses::spread(call, &[receipt.text("ApiDestinationArn")]).await?;
    Ok(receipt)
}

pub(crate) async fn delete(call: &Call) -> Answer {
    let destinations = Objects::read(call, DESTINATION).await?;
    if let Some(Use { bus, name, .. }) =
        uses::find(call, &[destinations.named()?.text("ApiDestinationArn")]).pop()
    {
        let reason =
            format!("the rule {name} of the bus {bus} uses the API destination: remove its target first");
        return Err(Failure::invalid(reason));
    }
    destinations.store(None).await?;
    Ok(object())
}

async fn save(call: &Call, services: &Services<'_>, destination: &Value) -> Answer {
    let endpoint = destination.text("InvocationEndpoint");
    if endpoint.contains(['<', '>', '#']) || endpoint.split(['/', '?']).take(3).any(|it| it.contains('*')) {
        return Err(Failure::invalid("InvocationEndpoint cannot have <, > or #, nor * before its path"));
    }
    let connection = services.connections.usable(destination.text("ConnectionArn"))?;
    uses::check(call, destination, connection)?;
    services.destinations.store(Some(destination)).await?;
    Ok(listed(destination).only("ApiDestinationArn ApiDestinationState CreationTime LastModifiedTime"))
}

fn listed(destination: &Value) -> Value {
    let members = "Name ApiDestinationArn ConnectionArn InvocationEndpoint HttpMethod \
                   InvocationRateLimitPerSecond CreationTime LastModifiedTime";
    destination.only(members).with("ApiDestinationState", "ACTIVE")
}
