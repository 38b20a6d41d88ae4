const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
    js.configs.recommended,
    { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
    // The product's JavaScript runs in browsers. Tests, benchmarks and examples may also run in Node.js.
    { languageOptions: { globals: globals.browser } },
    { ignores: ["system/**", "harness/**"], languageOptions: { globals: globals.node } },
];
