// The Lambda runtime for Node.js handlers. quern-sim runs it as `node -e SOURCE -- FILE FUNCTION`.
/* global Buffer, process */
(function (require) {
    "use strict";
    const http = require("node:http");
    const { builtinModules, createRequire } = require("node:module");
    const path = require("node:path");
    const { pathToFileURL } = require("node:url");
    const { format } = require("node:util");

    const [file, name] = process.argv.splice(1);
    const [host, port] = process.env.AWS_LAMBDA_RUNTIME_API.split(":");
    // An idle connection of this agent does not keep the event loop alive.
    const agent = new http.Agent({ keepAlive: true });
    const { request } = http;
    const usesReturnedValues = parseInt(process.versions.node, 10) >= 24;
    let errorRoute = "init/error"; // null while no handler runs

    function call(route, body) {
        return new Promise((resolve, reject) => {
            const method = body === undefined ? "GET" : "POST";
            const options = { host, port, agent, method, path: `/2018-06-01/runtime/${route}` };
            const collect = (response) => {
                const chunks = [];
                response.on("data", (chunk) => chunks.push(chunk)).on("error", reject);
                response.on("end", () => resolve({ headers: response.headers, text: Buffer.concat(chunks).toString() }));
            };
            request(options, collect).on("error", reject).end(body);
        });
    }

    async function postError(error) {
        console.error(error);
        const route = errorRoute;
        errorRoute = null;
        if (route === null) return;
        const errorMessage = error instanceof Error ? error.message : format(error);
        await call(route, JSON.stringify({ errorType: error instanceof Error ? error.name : "", errorMessage }));
    }

    function crash(error) {
        const exit = () => process.exit(1);
        postError(error).then(exit, exit);
    }

    // With -e, Node.js has globals and options that a handler must not see.
    function hideEvaluation() {
        for (const global of ["require", "module", "exports", "__filename", "__dirname"]) delete globalThis[global];
        for (const global of builtinModules) {
            if (!["console", "crypto", "process"].includes(global)) delete globalThis[global];
        }
        process.execArgv.splice(process.execArgv.lastIndexOf("-e"), 2);
    }

    async function load() {
        const absolute = path.resolve(file);
        const exported = await import(pathToFileURL(absolute));
        // import() finds only some of the names that a CommonJS module exports.
        const loader = createRequire(absolute);
        const commonExports = loader.cache[loader.resolve(absolute)]?.exports;
        for (const root of [commonExports, exported, exported.default]) {
            const handler = name.split(".").reduce((object, key) => object?.[key], root);
            if (typeof handler === "function") return handler;
        }
        throw new Error(`${file} exports no function ${name}`);
    }

    function contextOf(headers, done) {
        return {
            awsRequestId: headers["lambda-runtime-aws-request-id"],
            invokedFunctionArn: headers["lambda-runtime-invoked-function-arn"],
            functionName: process.env.AWS_LAMBDA_FUNCTION_NAME,
            functionVersion: process.env.AWS_LAMBDA_FUNCTION_VERSION,
            memoryLimitInMB: process.env.AWS_LAMBDA_FUNCTION_MEMORY_SIZE,
            logGroupName: process.env.AWS_LAMBDA_LOG_GROUP_NAME,
            logStreamName: process.env.AWS_LAMBDA_LOG_STREAM_NAME,
            callbackWaitsForEmptyEventLoop: true,
            getRemainingTimeInMillis: () => Math.max(0, headers["lambda-runtime-deadline-ms"] - Date.now()),
            done,
            succeed: (result) => done(null, result),
            fail: (error) => done(error ?? "context.fail()"),
        };
    }

    // Resolves with the handler's result, in whichever way it is given.
    function invoke(handler, event, headers) {
        let onEmptyLoop;
        return new Promise((resolve, reject) => {
            const done = (error, result) => (error == null ? resolve(result) : reject(error));
            const context = contextOf(headers, done);
            let calledBack = null;
            const callback = (error, result) => {
                if (calledBack) return;
                calledBack = { result };
                if (error != null || !context.callbackWaitsForEmptyEventLoop) done(error, result);
            };
            const returned = handler(event, context, callback);
            const isAsync = typeof returned?.then === "function";
            if (isAsync) returned.then((result) => resolve(calledBack ? calledBack.result : result), reject);
            else if (usesReturnedValues && !calledBack && returned?.batchItemFailures !== undefined) resolve(returned);
            onEmptyLoop = () => {
                if (isAsync && !calledBack) reject(new Error("the handler's promise can never be settled"));
                else resolve(calledBack?.result);
                // The event source turns a logged error into a warning.
                if (!calledBack && returned?.batchItemFailures?.length > 0) {
                    console.error("ERROR before Node.js 24, Lambda ignores the result of a handler that is not async");
                }
            };
            process.once("beforeExit", onEmptyLoop);
        }).finally(() => onEmptyLoop && process.off("beforeExit", onEmptyLoop));
    }

    async function main() {
        hideEvaluation();
        process.on("uncaughtException", crash).on("unhandledRejection", crash);
        process.env._HANDLER = `${file.slice(0, file.lastIndexOf("."))}.${name}`;
        const handler = await load();
        errorRoute = null;
        for (;;) {
            const { headers, text } = await call("invocation/next");
            const route = `invocation/${headers["lambda-runtime-aws-request-id"]}`;
            errorRoute = `${route}/error`;
            process.env._X_AMZN_TRACE_ID = headers["lambda-runtime-trace-id"];
            let result;
            try {
                result = JSON.stringify(await invoke(handler, JSON.parse(text), headers)) ?? "null";
            } catch (error) {
                await postError(error);
                continue;
            }
            if (errorRoute === null) return; // it is crashing
            errorRoute = null;
            await call(`${route}/response`, result);
        }
    }

    // Node.js defines some of its globals only around the evaluation.
    setTimeout(() => main().catch(crash));
})(require);
