/** The XML parser and XPath are loaded at their first use. In CommonJS that can be done synchronously, and bundlers follow it. */
let dom
let xpath
exports.dom = () => (dom ??= require('slimdom'))
exports.xpath = () => (xpath ??= require('xpath'))
