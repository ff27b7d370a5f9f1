"""Reads lines of [service, method, arguments], calls boto3, and writes a line with the output or the error."""
import functools
import json
import os
import sys

import boto3
from botocore.exceptions import ClientError


@functools.cache
def client(service):
    # boto3 before 1.28 ignores the variable.
    return boto3.client(service, endpoint_url=os.environ["AWS_ENDPOINT_URL"])


for line in sys.stdin:
    service, method, arguments = json.loads(line)
    try:
        result = {"Output": getattr(client(service), method)(**arguments)}
    except ClientError as error:
        result = {"Error": str(error)}
    print(json.dumps(result, default=str), flush=True)
