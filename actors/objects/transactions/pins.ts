/**
 * A *pin* locks an object beside its running ordinary method, which then waits before it commits (rule UQ8).
 *
 * Invariant: the task that has a key at the start of a pin keeps it until the pin's end, and changes no state meanwhile.
 */
import type { Activation } from '../coordinator/coordinator.js';

/** Lets an ordinary run wait for `promise`, and then for the pin that has come meanwhile. */
export function awaitPinnable<Value, Result>(
  activation: Activation,
  promise: Promise<Value>,
  then: (value: Value) => Promise<Result> | Result,
): Promise<Result> {
  activation.isPinnable = true;
  return promise.then((value) => {
    activation.isPinnable = false;
    return activation.pin ? activation.pin.then(() => then(value)) : then(value);
  });
}

/** Pins an object, and returns what ends the pin. */
export function pin(activation: Activation): () => void {
  let end!: () => void;
  activation.pin = new Promise((resolve) => {
    end = resolve;
  });
  return () => {
    activation.pin = undefined;
    end();
  };
}
