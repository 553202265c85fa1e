// hooks.mjs PORT [CERTIFICATE]: a webhook with the defaults of Node.js; with a file of a certificate and its key it speaks HTTP/2. GET says how often each
// webhook-id came. GET /dropped says which came again after Node.js had ended their connection, while the sender still had it open.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createSecureServer } from 'node:http2';

const [port, file] = process.argv.slice(2);
const seen = {};
const dropped = {};
const sessions = {}; // by webhook-id: over which it came last
const left = new WeakSet(); // sessions that the sender ended first
const answer = (request, response) => {
  if (request.method === 'GET') return response.end(JSON.stringify(request.url === '/dropped' ? dropped : seen));
  const id = request.headers['webhook-id'];
  const session = request.stream?.session;
  request.resume().on('end', () => {
    if (sessions[id]?.destroyed && !left.has(sessions[id])) dropped[id] = 1;
    sessions[id] = session;
    seen[id] = (seen[id] ?? 0) + 1;
    response.end('ok');
  });
};
const pem = file && readFileSync(file);
const server = file ? createSecureServer({ key: pem, cert: pem, settings: { maxConcurrentStreams: 1 }, allowHTTP1: true }, answer) : createServer(answer);
server.on('session', (session) => session.socket.prependListener('end', () => session.destroyed || left.add(session)));
server.listen(port, '127.0.0.1');
