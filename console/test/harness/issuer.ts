import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";

const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString("base64url");

/** startIssuer starts an OpenID Connect issuer on loopback. It answers once it has a certificate. */
export async function startIssuer() {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const keys = [{ ...publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256", use: "sig" }];
  const discovery = { issuer: url, jwks_uri: `${url}/keys`, id_token_signing_alg_values_supported: ["RS256"] };
  server.on("request", (request, response) => {
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify(request.url === "/keys" ? { keys } : discovery));
  });
  return {
    url,
    /** useCertificate reads NAME.pem and NAME-key.pem. */
    useCertificate: (name: string) =>
      server.setSecureContext({ cert: readFileSync(`${name}.pem`), key: readFileSync(`${name}-key.pem`) }),
    token(claims: object): string {
      const iat = Math.floor(Date.now() / 1000);
      const signed = `${encode({ alg: "RS256", kid: "1" })}.${encode({ iss: url, aud: "as", sub: "1", iat, exp: iat + 600, ...claims })}`;
      return `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
    },
    stop: () => server.close().closeAllConnections(),
  };
}
