// What `require('tabswarm')` gives: the same module as library.mjs.
module.exports = require('./run-lab.mjs').loadNow('library')
