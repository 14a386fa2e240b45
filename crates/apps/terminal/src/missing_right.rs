//! The right that a request lacked, with the names that `milena acl allow` takes. The answer has only the kind of the resource.

use types::ErrorCode;

/// The right that a refused request of this API needs; `None` if that depends on what it asked for.
pub fn of(api: &str, code: ErrorCode) -> Option<String> {
    let (operation, resource) = match code {
        ErrorCode::ClusterAuthorizationFailed => (on_cluster(api)?, "the cluster"),
        ErrorCode::GroupAuthorizationFailed => (on_group(api)?, "the group"),
        ErrorCode::TransactionalIdAuthorizationFailed => (on_transactional_id(api)?, "the transactional id"),
        _ => return None,
    };
    Some(format!("this user does not have the right {operation} on {resource}"))
}

fn on_cluster(api: &str) -> Option<&'static str> {
    Some(match api {
        "DescribeCluster" | "DescribeQuorum" | "DescribeLogDirs" | "DescribeAcls" => "DESCRIBE",
        "ListPartitionReassignments" | "DescribeUserScramCredentials" | "ListGroups" => "DESCRIBE",
        "AlterPartitionReassignments" | "AlterUserScramCredentials" | "CreateAcls" | "DeleteAcls" => "ALTER",
        "ElectLeaders" | "UnregisterBroker" | "UnregisterController" | "UpdateFeatures" => "ALTER",
        "AlterClientQuotas" => "ALTER_CONFIGS",
        "DescribeClientQuotas" | "ListConfigResources" => "DESCRIBE_CONFIGS",
        "CreateTopics" => "CREATE",
        "InitProducerId" => "IDEMPOTENT_WRITE",
        _ => return None,
    })
}

fn on_group(api: &str) -> Option<&'static str> {
    Some(match api {
        "DescribeGroups" | "ConsumerGroupDescribe" | "OffsetFetch" | "FindCoordinator" => "DESCRIBE",
        "DeleteGroups" | "OffsetDelete" => "DELETE",
        "JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "OffsetCommit" => "READ",
        "ConsumerGroupHeartbeat" | "TxnOffsetCommit" | "AddOffsetsToTxn" => "READ",
        _ => return None,
    })
}

fn on_transactional_id(api: &str) -> Option<&'static str> {
    Some(match api {
        "DescribeTransactions" | "FindCoordinator" => "DESCRIBE",
        "InitProducerId" | "AddPartitionsToTxn" | "AddOffsetsToTxn" | "TxnOffsetCommit" | "EndTxn" => "WRITE",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_right_depends_on_the_request_and_the_resource() {
        let right = |api, code| of(api, code).unwrap_or_default();
        let quorum = right("DescribeQuorum", ErrorCode::ClusterAuthorizationFailed);
        assert_eq!(quorum, "this user does not have the right DESCRIBE on the cluster");
        assert!(right("JoinGroup", ErrorCode::GroupAuthorizationFailed).ends_with("READ on the group"));
        let of_id = right("InitProducerId", ErrorCode::TransactionalIdAuthorizationFailed);
        assert!(of_id.ends_with("WRITE on the transactional id"));
        assert_eq!(of("Fetch", ErrorCode::TopicAuthorizationFailed), None);
    }
}
