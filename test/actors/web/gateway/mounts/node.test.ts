/** The suite in the servers that pass on requests of Node.js. */
import { served } from './servers.js';
import { testMount } from './suite.js';

testMount('node:http', served('http'));
testMount('node:http2', { ...served('http2'), isHttp2: true });
testMount('Express', served('express'));
testMount('Fastify', served('fastify'));
testMount('Fastify with HTTP/2', { ...served('fastify2'), isHttp2: true });
