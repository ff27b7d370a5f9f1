"""A mail server on loopback. It prints its port, and then a line of JSON for each message that it accepts.

Arguments: plain, starttls or tls; a PEM file with the certificate and its key; the mechanisms of logins, which are then
required. The part before the @ of a recipient says how it is treated.
"""
import asyncio
import json
import logging
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

mode, pem, mechanisms = sys.argv[1], sys.argv[2], sys.argv[3:]
logging.disable(logging.CRITICAL)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(pem)


class Handler:
    greylisted = set()

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("unknown@"):
            return "550 5.1.1 no such user"
        if address.startswith("grey@") and address not in self.greylisted:
            self.greylisted.add(address)
            return "451 4.7.1 greylisted"
        if address.startswith("slow@"):
            await asyncio.sleep(3600)
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        if b"lottery" in envelope.content:
            return "554 5.7.1 spam"
        print(json.dumps({
            "Hello": session.host_name,
            "TLS": server.transport.get_extra_info("ssl_object") is not None,
            "LoggedIn": bool(session.authenticated),
            "From": envelope.mail_from,
            "To": envelope.rcpt_tos,
            "Content": envelope.content.decode("ascii"),
        }), flush=True)
        return "250 OK"


def authenticate(server, session, envelope, mechanism, data):
    return AuthResult(success=(data.login, data.password) == (b"alerts", "pässword 1".encode()), handled=False)


def protocol():
    return SMTP(
        Handler(), hostname="mail.test", authenticator=authenticate, auth_required=bool(mechanisms),
        auth_require_tls=mode == "starttls", auth_exclude_mechanism={"PLAIN", "LOGIN"} - set(mechanisms),
        tls_context=context if mode == "starttls" else None, require_starttls=mode == "starttls")


async def main():
    loop = asyncio.get_running_loop()
    server = await loop.create_server(protocol, "127.0.0.1", 0, ssl=context if mode == "tls" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)  # it ends with the test


asyncio.run(main())
