/** The errors that only the tools have. They also throw the errors of `nact-groups`. */
import { textOfThrown } from '../../common/thrown.js';

export { JobFailed, ToolFull, WaitTimedOut } from '../../common/tool-errors.js';

/** What a user's function threw, as short text that a message can hold. */
export function thrownText(error: unknown): string {
  try {
    const isError = error instanceof Error || Error.isError(error);
    return Buffer.from((isError ? `${error.name}: ${error.message}` : textOfThrown(error)).slice(0, 1000)).toString();
  } catch {
    return 'something that cannot be read';
  }
}
