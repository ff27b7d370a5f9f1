"""The application for uvicorn. It also echoes the messages of a WebSocket, and /block stops its event loop for 40 s."""
import asyncio
import os
import time


def compute():
    end = time.process_time() + int(os.environ["CPU_MS"]) / 1000
    while time.process_time() < end:
        sum(range(1000))


async def query(text):
    reader, writer = await asyncio.open_connection(os.environ["DATABASE_HOST"], os.environ["DATABASE_PORT"])
    writer.write(f"{text}\n".encode())
    row = await reader.readline()
    writer.close()
    return os.environ["AS_INSTANCE"].encode() + b" " + row


async def echo(receive, send):
    await receive()
    await send({"type": "websocket.accept"})
    while (message := await receive())["type"] == "websocket.receive":
        await send({"type": "websocket.send", "text": message["text"]})


async def body_size(receive):
    size = 0
    while True:
        message = await receive()
        size += len(message.get("body", b""))
        if not message.get("more_body"):
            return size


async def app(scope, receive, send):
    if scope["type"] == "websocket":
        await echo(receive, send)
    if scope["type"] != "http":
        return
    if scope["path"] == "/block":
        time.sleep(40)
    body = b"up\n"
    if scope["path"] != "/up":
        size = await body_size(receive)
        compute()
        body = await query(f"{scope['query_string'].decode()}&bytes={size}")
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": body})
