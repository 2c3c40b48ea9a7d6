/**
 * Tells the users of a Node.js that cannot run the package what to do. Otherwise a missing function would fail later, with an error that names
 * neither this package nor a version. It asks for a function of ES2025, because Bun and Deno report versions of their own.
 */
if (!('try' in Promise)) throw new Error(`nact-groups needs Node.js 26 or newer; this is ${process.version}`);

export {};
