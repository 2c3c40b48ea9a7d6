/** The random runs of control planes, with more seeds. */
process.env['SEEDS'] ??= '200';
await import('./random.test.js');
