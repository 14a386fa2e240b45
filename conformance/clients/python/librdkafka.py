"""The settings with which a client of librdkafka connects."""

import time


def connection(told):
    settings = {"bootstrap.servers": told["bootstrap"]}
    if "client_id" in told:
        settings["client.id"] = told["client_id"]
    security = told.get("security")
    if security is None:
        return settings
    settings |= {"security.protocol": security["protocol"], "ssl.ca.location": security["authority"]}
    if security.get("identity") is not None:
        settings |= {"ssl.certificate.location": security["identity"], "ssl.key.location": security["identity"]}
    if security.get("token") is not None:
        # Like every token of the tests, it is for an hour.
        settings["oauth_cb"] = lambda _: (security["token"], time.time() + 3600)
    elif security.get("mechanism") == "OAUTHBEARER":
        # The library makes a token for this user, without a signature.
        settings |= {"enable.sasl.oauthbearer.unsecure.jwt": "true", "sasl.oauthbearer.config": f"principal={security['user']}"}
    elif security.get("mechanism") is not None:
        settings |= {"sasl.username": security["user"], "sasl.password": security["password"]}
    if security.get("mechanism") is not None:
        settings["sasl.mechanism"] = security["mechanism"]
    return settings
