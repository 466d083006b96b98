// What `require('tabswarm/playwright')` gives: the same module as playwright.mjs.
module.exports = require('./run-lab.mjs').loadNow('playwright')
