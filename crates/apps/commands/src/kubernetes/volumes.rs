//! Other volumes. Kubernetes refuses to change the claim template of a StatefulSet, so Helm has to create the StatefulSet anew.

use serde_json::{Value, json};
use terminal::failure::Failure;
use web::client::{Method, StatusCode};

use super::api::{self, Api, CLAIMS, Kind, PODS, STATEFUL_SETS, items, text};
use super::plan::{Plan, Pool};
use super::{pods, soon, stopped, tell};

const SIZE: &str = "/resources/requests/storage";
const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const COMPARE_OPTIONS: &str = "argocd.argoproj.io/compare-options";

/// Enlarges the claims that are smaller than the values say. `is_dry`: Kubernetes only says whether it would.
pub(super) fn enlarge(api: &Api, plan: &Plan, is_dry: bool) -> Result<(), Failure> {
    for claim in api.list(CLAIMS, &plan.selector)? {
        let name = api::name(&claim);
        let is_its_pool =
            |pool: &&Pool| name.rsplit_once('-').is_some_and(|it| it.0 == format!("data-{}", pool.name));
        let Some(pool) = plan.pools.iter().find(is_its_pool) else { continue };
        let (size, wanted) = (text(&claim["spec"], SIZE), text(&pool.claim, SIZE));
        // The volume of a broker that has left costs nothing more until the broker returns.
        if bytes(size) >= bytes(wanted) || !pods::index(name).is_some_and(|id| pool.ids().contains(&id)) {
            continue;
        }
        let patch = json!({ "spec": { "resources": { "requests": { "storage": wanted } } } });
        let rest = format!("/{name}{}", if is_dry { "?dryRun=All" } else { "" });
        let answer = api.send(Method::PATCH, CLAIMS, &rest, Some(&patch))?;
        if !answer.status.is_success() {
            return Err(stopped(format!(
                "the claim {name} cannot grow from {size} to {wanted}: {}",
                answer.message()
            )));
        }
        if !is_dry {
            tell(format_args!("claim {name}: {size} enlarged to {wanted}"));
        }
    }
    Ok(())
}

/// Keeps Argo CD from deleting the claims. They have the label by which it tracks a release and are not in Git, so it prunes them as soon
/// as their StatefulSet is missing.
pub(super) fn protect_claims(api: &Api, plan: &Plan) -> Result<(), Failure> {
    api.list(CLAIMS, &plan.selector)?.iter().try_for_each(|it| protect(api, CLAIMS, it))
}

fn protect(api: &Api, kind: Kind, object: &Value) -> Result<(), Failure> {
    let Some(patch) = protection(kind, object) else { return Ok(()) };
    let answer = api.send(Method::PATCH, kind, &format!("/{}", api::name(object)), Some(&patch))?;
    answer.unless(&[StatusCode::NOT_FOUND]).map(drop)
}

/// The patch that adds Argo CD's options to those that the object has; `None` if it has them all. Claims also outlive the application.
fn protection(kind: Kind, object: &Value) -> Option<Value> {
    let kept: &[&str] = if kind == CLAIMS { &["Prune=false", "Delete=false"] } else { &["Prune=false"] };
    let mut annotations = serde_json::Map::new();
    for (key, wanted) in [(SYNC_OPTIONS, kept), (COMPARE_OPTIONS, &["IgnoreExtraneous"])] {
        let present = object["metadata"]["annotations"][key].as_str().unwrap_or_default();
        let present = Vec::from_iter(present.split(',').map(str::trim).filter(|it| !it.is_empty()));
        let missing = Vec::from_iter(wanted.iter().copied().filter(|it| !present.contains(it)));
        if !missing.is_empty() {
            annotations.insert(key.to_owned(), [present, missing].concat().join(",").into());
        }
    }
    (!annotations.is_empty()).then(|| json!({ "metadata": { "annotations": annotations } }))
}

/// Deletes the StatefulSets that have another template than the values or were scaled by hand, and leaves their pods and claims.
pub(super) fn release_sets(api: &Api, plan: &Plan) -> Result<(), Failure> {
    protect_claims(api, plan)?;
    for pool in &plan.pools {
        let Some(set) = api.get(STATEFUL_SETS, &pool.name)? else { continue };
        let template = &set["spec"]["volumeClaimTemplates"][0]["spec"];
        let facts = |spec: &Value| (bytes(text(spec, SIZE)), spec["storageClassName"].clone());
        // Helm refuses to overwrite a field that `kubectl scale` has set.
        let is_scaled = items(&set, "/metadata/managedFields").iter().any(|it| it["subresource"] == "scale");
        if facts(template) == facts(&pool.claim) && !is_scaled {
            continue;
        }
        tell(format_args!(
            "StatefulSet {} is recreated, while its pods run. Claims that exist keep their class, and never shrink",
            pool.name
        ));
        // The pods have no owner until the new StatefulSet adopts them. Those that are not in the plan have been drained.
        let staying = Vec::from_iter(pool.ids().map(|id| format!("{}-{id}", pool.name)));
        let pods = api.list(PODS, &plan.selector)?;
        for pod in pods.iter().filter(|pod| staying.iter().any(|it| it == api::name(pod))) {
            protect(api, PODS, pod)?;
        }
        let options = json!({ "propagationPolicy": "Orphan" });
        api.send(Method::DELETE, STATEFUL_SETS, &format!("/{}", pool.name), Some(&options))?.accepted()?;
        soon(&format!("StatefulSet {} has not gone", pool.name), &|| {
            Ok(api.get(STATEFUL_SETS, &pool.name)?.is_none().then_some(()))
        })?;
    }
    Ok(())
}

/// The bytes of a quantity such as `1.5Gi`; `None` for other forms than the schema of the values allows.
fn bytes(quantity: &str) -> Option<u64> {
    let (number, unit) = quantity.split_at(quantity.find(char::is_alphabetic).unwrap_or(quantity.len()));
    let (prefix, base) = unit.strip_suffix('i').map_or((unit, 1000_f64), |prefix| (prefix, 1024.0));
    let power = ["", "K", "M", "G", "T", "P"].iter().position(|it| it.eq_ignore_ascii_case(prefix))?;
    Some((number.parse::<f64>().ok()? * base.powi(i32::try_from(power).ok()?)).round() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn claims_and_pods_are_protected_from_pruning_once_and_keep_their_other_options() {
        let claim =
            json!({ "metadata": { "annotations": { SYNC_OPTIONS: "Validate=false, Delete=false" } } });
        let patch = protection(CLAIMS, &claim).unwrap();
        assert_eq!(patch["metadata"]["annotations"][SYNC_OPTIONS], "Validate=false,Delete=false,Prune=false");
        assert_eq!(protection(CLAIMS, &patch), None);
        let of_pod = json!({ SYNC_OPTIONS: "Prune=false", COMPARE_OPTIONS: "IgnoreExtraneous" });
        assert_eq!(protection(PODS, &json!({})).unwrap()["metadata"]["annotations"], of_pod);
    }

    #[test]
    fn quantities_are_compared_by_their_bytes() {
        assert_eq!(bytes("1.5Gi"), bytes("1536Mi"));
        assert_eq!((bytes("10G"), bytes("512"), bytes("lots")), (Some(10_000_000_000), Some(512), None));
        assert!(bytes("1Ti") > bytes("1000Gi"));
    }
}
