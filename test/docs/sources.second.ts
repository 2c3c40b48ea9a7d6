/** The tests that compare guides with the sources. They share a process, so that the compiler reads the package once. */
import './errors.js';
import './operating.js';
import './options.js';
import './reference.js';
