"""The Lambda runtime for Python handlers. quern-sim runs it as `python3 -c SOURCE FILE FUNCTION`."""
import decimal
import http.client
import importlib.util
import inspect
import json
import logging
import os
import re
import sys
import time
import traceback
import types
from typing import Any, Callable, Optional, Tuple


class Api:
    def __init__(self) -> None:
        self.connection = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"], timeout=None)

    def call(self, path: str, body: Optional[str] = None) -> Tuple[http.client.HTTPResponse, bytes]:
        self.connection.request("GET" if body is None else "POST", "/2018-06-01/runtime/" + path, body)
        response = self.connection.getresponse()
        return response, response.read()

    def post_error(self, path: str, error: BaseException, where: str = "") -> None:
        traceback.print_exc()
        self.call(path, json.dumps({"errorType": type(error).__name__, "errorMessage": f"{error}{where}"}))


class Context:
    def __init__(self, response: http.client.HTTPResponse) -> None:
        self.aws_request_id = response.headers["Lambda-Runtime-Aws-Request-Id"]
        self.invoked_function_arn = response.headers["Lambda-Runtime-Invoked-Function-Arn"]
        self.function_name = os.environ.get("AWS_LAMBDA_FUNCTION_NAME")
        self.function_version = os.environ.get("AWS_LAMBDA_FUNCTION_VERSION")
        self.memory_limit_in_mb = os.environ.get("AWS_LAMBDA_FUNCTION_MEMORY_SIZE")
        self.log_group_name = os.environ.get("AWS_LAMBDA_LOG_GROUP_NAME")
        self.log_stream_name = os.environ.get("AWS_LAMBDA_LOG_STREAM_NAME")
        self.identity = types.SimpleNamespace(cognito_identity_id=None, cognito_identity_pool_id=None)
        self.client_context = None
        self.tenant_id = None
        self._deadline_ms = int(response.headers["Lambda-Runtime-Deadline-Ms"])

    def get_remaining_time_in_millis(self) -> int:
        return max(0, self._deadline_ms - int(time.time() * 1000))

    def log(self, message: object) -> None:
        sys.stdout.write(str(message))


def import_file(path: str) -> types.ModuleType:
    """Lets the file import its neighbours, its own package, and what is in the current directory."""
    folder, name = os.path.split(os.path.splitext(path)[0])
    with open(path, "rb") as file:
        relative_imports = re.findall(rb"(?m)^[ \t]*from +(\.+)[\w.]* +import\b", file.read())
    depth = max(map(len, relative_imports), default=0)
    root = folder
    while root != "/" and (depth > 0 or os.path.exists(os.path.join(root, "__init__.py"))):
        root, package = os.path.split(root)
        name, depth = f"{package}.{name}", depth - 1
    sys.path[:0] = [root, os.getcwd()]
    sys.path.append(folder)
    if root != folder:
        return importlib.import_module(name)
    # By its path, because its name may be that of a module that is loaded already.
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    sys.modules.setdefault(name, module)
    spec.loader.exec_module(module)
    return module


def load(file: str, function: str) -> Callable[[Any, Context], Any]:
    module = import_file(os.path.abspath(file))
    handler: Callable[[Any, Context], Any] = getattr(module, function)
    if not callable(handler):
        raise TypeError(f"{function} is not a function")
    if inspect.iscoroutinefunction(handler):
        raise TypeError(f"Lambda does not await {function}; call asyncio.run() in an ordinary function")
    return handler


def place_of(error: BaseException) -> str:
    """The innermost line of the user's own code."""
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        if frame.filename.startswith(os.getcwd() + os.sep) and "site-packages" not in frame.filename:
            return f" ({os.path.relpath(frame.filename)}, line {frame.lineno})"
    return ""


def encode(value: object) -> float:
    if isinstance(value, decimal.Decimal):
        return float(value)
    raise TypeError(f"the handler's result has a {type(value).__name__}, which is not JSON")


def main(file: str, function: str) -> None:
    sys.dont_write_bytecode = True
    logging.basicConfig(format="[%(levelname)s] %(message)s")
    os.environ["_HANDLER"] = f"{os.path.splitext(file)[0]}.{function}"
    api = Api()
    try:
        handler = load(file, function)
    except Exception as error:
        api.post_error("init/error", error, place_of(error))
        sys.exit(1)
    while True:
        response, event = api.call("invocation/next")
        context = Context(response)
        os.environ["_X_AMZN_TRACE_ID"] = response.headers["Lambda-Runtime-Trace-Id"]
        try:
            result = json.dumps(handler(json.loads(event), context), default=encode)
        except Exception as error:
            api.post_error(f"invocation/{context.aws_request_id}/error", error, place_of(error))
        else:
            api.call(f"invocation/{context.aws_request_id}/response", result)


if __name__ == "__main__":
    main(sys.argv.pop(1), sys.argv.pop(1))
