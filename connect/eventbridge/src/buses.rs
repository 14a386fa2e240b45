//! The operations on buses.

use bus::{BusInfo, DEFAULT_BUS, Error, NewBus, Notes};
use io::Clock;
use serde_json::Value;

use crate::call::Call;
use crate::failure::Answer;
use crate::json::{Json, filled, note, object, seconds, set_note};
use crate::tags;

pub(crate) async fn create(call: &Call) -> Answer {
    let [name, description] = ["Name", "Description"].map(|member| call.input.text(member));
    if name == DEFAULT_BUS {
        return Err(Error::Exists(format!("the bus {name}")).into());
    }
    let mut new = NewBus { name: name.into(), description: description.into(), ..NewBus::default() };
    tags::apply(&call.input, &mut new.notes)?;
    call.session.create_bus(new).await?;
    Ok(call.input.only("Description").with("EventBusArn", call.arn("event-bus", name)))
}

pub(crate) async fn describe(call: &Call) -> Answer {
    Ok(shown(call, &call.session.bus(call.bus_of(call.input.text("Name"))?).await?))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let buses = call.session.buses().await?;
    call.page("EventBuses", buses.iter().map(|bus| (bus.name.clone(), shown(call, bus))).collect())
}

pub(crate) async fn update(call: &Call) -> Answer {
    let change = |description: &mut String, notes: &mut Notes| {
        if let Some(text) = call.input["Description"].as_str() {
            *description = text.into();
        }
        set_note(notes, "LastModifiedTime", seconds(Clock::System.now_ms()).into());
        Ok(())
    };
    call.session.update_bus(call.bus_of(call.input.text("Name"))?, &change).await?;
    Ok(describe(call).await?.only("Name Arn Description"))
}

pub(crate) async fn delete(call: &Call) -> Answer {
    match call.session.delete_bus(call.input.text("Name"), false).await {
        Ok(()) | Err(Error::NotFound(_)) => Ok(object()),
        Err(error) => Err(error.into()),
    }
}

fn shown(call: &Call, bus: &BusInfo) -> Value {
    object()
        .with("Name", &*bus.name)
        .with("Arn", call.arn("event-bus", &bus.name))
        .with("Description", filled(&bus.description))
        .with("CreationTime", bus.created_ms.map(seconds))
        .with(
            "LastModifiedTime",
            note(&bus.notes).time_ms("LastModifiedTime").or(bus.created_ms).map(seconds),
        )
}
