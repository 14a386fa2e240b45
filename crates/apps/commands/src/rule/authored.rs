//! Names the rules and sources of a user whose password changes. They keep running, so that a rotation stops no delivery, but after
//! a leak an intruder may have saved some of them.

use client::admin::Admin;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::workers::json::line;
use operations::workers::text;
use terminal::failure::Failure;

use crate::connector::session;

/// Whether the cluster has ever had a bus. A request for the buses would make a worker create their topics.
pub(crate) async fn has_buses(admin: &Admin) -> bool {
    admin.describe_topics(&["_bus_rules".to_owned()]).await.is_ok_and(|it| it.values().all(Result::is_ok))
}

pub(crate) async fn warn(user: &str, admin: &Admin, caller: &Caller<'_>, ask: &AskArguments) {
    let which = match names(user, admin, caller, ask).await {
        Ok(names) if names.is_empty() => return,
        Ok(names) => names.join(", "),
        Err(_) => "they cannot be listed now, but `milena rule list -o json` shows the authors".to_owned(),
    };
    caller.warn(format!(
        "the rules and sources that {user} has saved keep running: {which}. If the old password has leaked, delete those \
         that you do not know"
    ));
}

async fn names(
    user: &str,
    admin: &Admin,
    caller: &Caller<'_>,
    ask: &AskArguments,
) -> Result<Vec<String>, Failure> {
    let (session, mut names) = (session::reading(admin, caller, ask).await?, Vec::new());
    let survey = session.survey().await?;
    Failure::of_all(survey.failures)?;
    for (bus, _) in &survey.buses {
        session.may_read(&bus.name).await?;
        for kind in ["rule", "source"] {
            let reports = bus.list(&format!("/{kind}s")).await?;
            let own = reports.iter().filter(|report| text(report, "author") == user);
            names.extend(own.map(|it| line(&format!("{kind} {} of the bus {}", text(it, "name"), bus.name))));
        }
    }
    Ok(names)
}
