//! The pods of the nodes, as Kubernetes shows them.

use std::time::Duration;

use serde_json::Value;
use terminal::failure::Failure;
use tokio::time::Instant;

use super::api::{self, Api, PODS, STATEFUL_SETS, items, text};
use super::{soon, stopped, tell};

/// A container that has failed for so long will not start by itself.
const FAULT_MAX: Duration = Duration::from_secs(60);
/// Reasons for which a container waits until somebody changes the image, the settings or a Secret.
const FAILING: [&str; 6] = [
    "CrashLoopBackOff",
    "CreateContainerConfigError",
    "ErrImageNeverPull",
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
];

/// A pod that a StatefulSet has, or is about to create.
#[derive(Debug)]
pub(super) struct Pod {
    pub(super) name: String,
    /// `Null` while there is none.
    object: Value,
    /// The revision of the StatefulSet's template.
    wanted_revision: String,
}

/// The pods of the StatefulSets with these labels, once their controller has seen the last change.
pub(super) fn of_sets(api: &Api, selector: &str) -> Result<Vec<Pod>, Failure> {
    let is_seen = |set: &Value| set["status"]["observedGeneration"] == set["metadata"]["generation"];
    let sets = soon("the controller of StatefulSets has not seen their change", &|| {
        Ok(Some(api.list(STATEFUL_SETS, selector)?).filter(|sets| sets.iter().all(is_seen)))
    })?;
    let objects = api.list(PODS, selector)?;
    Ok(sets.iter().flat_map(|set| of_set(set, &objects)).collect())
}

/// The pods that a StatefulSet wants.
pub(super) fn of_set(set: &Value, objects: &[Value]) -> Vec<Pod> {
    let number = |pointer| set.pointer(pointer).and_then(Value::as_i64).unwrap_or(0);
    let first = number("/spec/ordinals/start");
    let pod = |index| {
        let name = format!("{}-{index}", api::name(set));
        let object = objects.iter().find(|it| api::name(it) == name).cloned().unwrap_or_default();
        Pod { name, object, wanted_revision: text(set, "/status/updateRevision").to_owned() }
    };
    (first..first + number("/spec/replicas")).map(pod).collect()
}

/// The pods with these labels that are not being deleted, of a StatefulSet or a Deployment.
pub(super) fn labelled(api: &Api, selector: &str) -> Result<Vec<Pod>, Failure> {
    let pod =
        |object: Value| Pod { name: api::name(&object).to_owned(), object, wanted_revision: String::new() };
    Ok(api.list(PODS, selector)?.into_iter().map(pod).filter(Pod::stays).collect())
}

/// A wait for pods, which says what it waits for, and ends if that is hopeless.
pub(super) struct Wait {
    patience: Duration,
    began: Instant,
    faulty_since: Option<Instant>,
    told: String,
}

impl Wait {
    pub(super) fn new(patience: Duration) -> Self {
        Self { patience, began: Instant::now(), faulty_since: None, told: String::new() }
    }

    /// Whether all of these pods are ready.
    ///
    /// # Errors
    /// If the patience is over, or a container has failed for a minute.
    pub(super) fn is_over(&mut self, api: &Api, pods: &[Pod]) -> Result<bool, Failure> {
        let late = Vec::from_iter(pods.iter().filter(|pod| !pod.is_ready()));
        // A pod with a fault is the cause, and the others may only wait for it.
        let faulty = late.iter().find(|pod| pod.fault().is_some());
        let Some(pod) = faulty.or(late.iter().find(|pod| !pod.is_running())).or(late.first()) else {
            return Ok(true);
        };
        let reason = format!("pod {} is not ready: {}", pod.name, pod.obstacle(api));
        let is_hopeless = faulty.is_some()
            && self.faulty_since.get_or_insert_with(Instant::now).elapsed() > FAULT_MAX.min(self.patience);
        if is_hopeless || self.began.elapsed() > self.patience {
            return Err(stopped(format!(
                "{reason}\nNo more pods are replaced. Fix the cause, and upgrade again or roll back"
            )));
        }
        // Numbers change all the time.
        let gist = reason.replace(|it: char| it.is_ascii_digit(), "");
        if std::mem::replace(&mut self.told, gist) != self.told {
            tell(reason);
        }
        Ok(false)
    }
}

/// The index at the end of a pod's name.
pub(super) fn index(pod: &str) -> Option<i32> {
    pod.rsplit_once('-')?.1.parse().ok()
}

/// False only if that is certain: the node of the pod does not run, or says itself that it takes no clients.
pub(super) fn may_serve(api: &Api, pod: &Value) -> bool {
    is_ready(pod) || is_running(pod) && unreadiness(api, pod, "/readyz").is_none()
}

fn unreadiness(api: &Api, pod: &Value, path: &str) -> Option<String> {
    Some(api.page(text(pod, "/status/podIP"), 9404, path)?.strip_prefix("not ready: ")?.to_owned())
}

fn is_running(pod: &Value) -> bool {
    items(pod, "/status/containerStatuses").iter().any(|it| it["state"]["running"].is_object())
}

fn is_ready(pod: &Value) -> bool {
    items(pod, "/status/conditions").iter().any(|it| it["type"] == "Ready" && it["status"] == "True")
}

impl Pod {
    pub(super) fn uid(&self) -> &str {
        text(&self.object, "/metadata/uid")
    }

    /// Whether the pod exists, and is not being deleted.
    fn stays(&self) -> bool {
        !self.object.is_null() && self.object["metadata"]["deletionTimestamp"].is_null()
    }

    pub(super) fn is_outdated(&self) -> bool {
        self.stays()
            && text(&self.object, "/metadata/labels/controller-revision-hash") != self.wanted_revision
    }

    pub(super) fn is_ready(&self) -> bool {
        self.stays() && is_ready(&self.object)
    }

    /// Whether the process of its node exists.
    pub(super) fn is_running(&self) -> bool {
        is_running(&self.object)
    }

    /// See [`may_serve`].
    pub(super) fn may_serve(&self, api: &Api) -> bool {
        may_serve(api, &self.object)
    }

    fn containers(&self) -> impl Iterator<Item = &Value> {
        let of = |pointer| items(&self.object, pointer);
        of("/status/initContainerStatuses").iter().chain(of("/status/containerStatuses"))
    }

    /// Why a container cannot run, with its last words.
    pub(super) fn fault(&self) -> Option<String> {
        let reason = |container| text(container, "/state/waiting/reason");
        let failing = self.containers().find(|it| self.stays() && FAILING.contains(&reason(it)))?;
        let message = match text(failing, "/lastState/terminated/message") {
            "" => text(failing, "/state/waiting/message"),
            last_words => last_words,
        };
        Some(format!("{}: {}", reason(failing), message.trim()))
    }

    /// What a pod that is not ready waits for.
    pub(super) fn obstacle(&self, api: &Api) -> String {
        let unmet = items(&self.object, "/status/conditions").iter().find(|it| it["status"] == "False");
        if self.object.is_null() {
            "its StatefulSet has not created it; the events of the StatefulSet say why".to_owned()
        } else if !self.stays() {
            "its old process has not exited, or its machine does not respond".to_owned()
        } else if let Some(fault) = self.fault() {
            fault
        } else if self.is_running() {
            unreadiness(api, &self.object, "/readyz?replicas")
                .unwrap_or_else(|| "its process is starting, or its machine does not respond".to_owned())
        } else {
            let message = unmet.map(|it| text(it, "/message")).filter(|it| !it.is_empty());
            message.unwrap_or("its containers start").to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pod_is_outdated_only_while_it_stays() {
        let set = json!({
            "metadata": { "name": "a" },
            "spec": { "replicas": 4, "ordinals": { "start": 100 } },
            "status": { "updateRevision": "new" },
        });
        let pod = |name: &str, revision: &str, deleted: Option<&str>| {
            let labels = json!({ "controller-revision-hash": revision });
            json!({
                "metadata": { "name": name, "labels": labels, "deletionTimestamp": deleted },
                "status": { "conditions": [{ "type": "Ready", "status": "True" }] },
            })
        };
        let objects =
            [pod("a-100", "new", None), pod("a-101", "old", None), pod("a-102", "old", Some("now"))];
        let found = of_set(&set, &objects);
        let states =
            Vec::from_iter(found.iter().map(|it| (index(&it.name), it.is_outdated(), it.is_ready())));
        let expected = [(100, false, true), (101, true, true), (102, false, false), (103, false, false)];
        assert_eq!(states, expected.map(|(id, is_outdated, is_ready)| (Some(id), is_outdated, is_ready)));
    }
}
