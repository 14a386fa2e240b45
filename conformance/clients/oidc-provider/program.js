// A provider of OpenID Connect on loopback: node program.js PORT REDIRECT-ADDRESS TOKEN-SECONDS
// Its form takes every password. The user ann is in the group analysts.
import { generateKeyPairSync } from "node:crypto";
import Provider from "oidc-provider";

const [port, redirect, seconds] = process.argv.slice(2);
const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
const client = { client_id: "console", client_secret: process.env.CLIENT_SECRET, redirect_uris: [redirect] };

const provider = new Provider(`http://localhost:${port}`, {
  clients: [{ ...client, grant_types: ["authorization_code", "refresh_token"] }],
  jwks: { keys: [key] },
  ttl: { AccessToken: Number(seconds) },
  issueRefreshToken: () => true,
  rotateRefreshToken: true,
  extraTokenClaims: (_, token) => ({ groups: token.accountId === "ann" ? ["analysts"] : [] }),
  features: {
    resourceIndicators: { getResourceServerInfo: () => ({ scope: "", audience: "kafka", accessTokenFormat: "jwt" }) },
  },
});
provider.on("grant.success", (context) => console.log(`granted ${context.oidc.params.grant_type}`));
provider.listen(Number(port), "127.0.0.1");
