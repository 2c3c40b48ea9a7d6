/** The tests of journals, memos, receipts and letters again, with cold rows. */
// @alone because it runs other test files with other settings
import './as-default.js';
import '../journal.test.js';
import '../memos.test.js';
import '../receipts.test.js';
import '../remembering.test.js';
import '../retries.test.js';
import '../timers.test.js';
import '../composing.test.js';
