"""What Kafka 4.4 added to the answers of 4.3: it is taken out of Milena's answers before they are compared with 4.3's."""

import re
from typing import Any

# The highest versions of APIs in 4.3, by key; None: it lacks the API.
API_VERSIONS = {18: 4, 28: 5, 42: 2, 88: 0, 89: 0, 93: None, 94: None}
FEATURE_LEVELS = {"metadata.version": 30, "share.version": 1}
SETTINGS = re.compile(
    r"errors\.deadletterqueue\..*|max\.decompressed\.message\.bytes|(log\.)?remote\.copy\.lag\..*"
    r"|sasl\.oauthbearer\.allow\.unverified\..*|(group\.)?streams\.(assignor\.name|assignors|rack\..*|topology\..*)"
)


def without_additions(api: str, answer: object) -> object:
    """The answer of a node of 4.4 to a request of this API, as one of 4.3 would give it."""
    if isinstance(answer, list):
        return [without_additions(api, each) for each in answer if not is_added(api, each)]
    if not isinstance(answer, dict):
        return answer
    earlier: dict[str, Any] = {key: without_additions(api, value) for key, value in answer.items()}
    if api == "API_VERSIONS" and "maxVersion" in earlier:
        highest = FEATURE_LEVELS.get(earlier.get("name", ""), earlier["maxVersion"])
        earlier["maxVersion"] = API_VERSIONS.get(earlier.get("apiKey", -1), highest)
    return earlier


def without_printed_additions(printed: str) -> str:
    """What Kafka's commands print, without added settings, APIs with added versions, and the highest levels that have risen."""
    printed = re.sub(rf"(?m)^\s*({SETTINGS.pattern})=.*\n", "", printed)
    printed = re.sub(rf"(?m)^\t\w+\(({'|'.join(map(str, API_VERSIONS))})\): .*\n", "", printed)
    return re.sub(rf"(Feature: ({'|'.join(FEATURE_LEVELS)}) .*SupportedMaxVersion: ).*(?=Finalized)", r"\1LEVEL ", printed)


def without_added_levels(features: dict[str, list]) -> dict[str, list]:
    """The supported range and the finalized level of each feature, with the highest levels of 4.3."""
    return {name: [[low, FEATURE_LEVELS.get(name, high)], level] for name, ((low, high), level) in features.items()}


def is_added(api: str, entry: object) -> bool:
    """Whether an entry of a list is an API or a setting that 4.3 does not have."""
    if not isinstance(entry, dict):
        return False
    if api == "API_VERSIONS":
        return API_VERSIONS.get(entry.get("apiKey", -1), 0) is None
    return api in ("DESCRIBE_CONFIGS", "CREATE_TOPICS") and SETTINGS.fullmatch(str(entry.get("name"))) is not None
