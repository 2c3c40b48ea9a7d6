/** The errors that only the tools have. They also throw the errors of `nact-groups`. */
export { JobFailed, ToolFull, WaitTimedOut } from '../../groups/errors/tools.js';
