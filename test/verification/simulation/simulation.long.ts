/** The simulator's tests with so many seeds that they also judge whether enough goes on in them. */
process.env['SEEDS'] ??= '150';
await import('./simulation.test.js');
