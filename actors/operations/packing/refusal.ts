/** Ends the packing of one type, whose logs are then copied. The message tells users why. */
export class Unpackable extends Error {}

/** The refusal of logs that may need a user's function. */
export function foreign(): Unpackable {
  return new Unpackable('its logs do not show that it holds objects or a map');
}
