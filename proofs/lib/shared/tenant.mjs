// A service that does what it is asked with its own user's rights, on the files and ports that the proof made.
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';

const own = process.env.IDUNN_ACTIVATION_DIRECTORY;
const heard = [];

const acts = {
  fs: (call, ...words) => fs[`${call}Sync`](...words),
  own: () => own,
  say: (text) => console.log(text),
  /** Keeps what it is sent there. */
  listen: (address) =>
    new Promise((resolve, reject) => {
      const server = createServer((request, response) => {
        heard.push(JSON.stringify([address, request.headers]));
        response.end('{}');
      });
      server.on('error', reject).listen(address, resolve);
    }),
  heard: () => heard.join(),
  /** How many connections the observer keeps at once: it answers a forged presence on each that it still has. */
  async crowd(path, count, subject) {
    const sockets = Array.from({ length: count }, () => connect(path).on('error', () => {}));
    const payload = btoa(JSON.stringify({ header: { subject, sequence: 1 } }));
    const line = `${JSON.stringify({ type: 'presence', envelope: { payload } })}\n`;
    const isKept = (socket) =>
      new Promise((resolve) => {
        if (socket.destroyed) resolve(false);
        else
          socket
            .once('data', () => resolve(true))
            .once('close', () => resolve(false))
            .write(line);
      });
    // Twice: the first were answered before the last had come.
    await Promise.all(sockets.map(isKept));
    const kept = await Promise.all(sockets.map(isKept));
    for (const socket of sockets) socket.destroy();
    return kept.filter(Boolean).length;
  },
};

async function answer(request) {
  const asked = new URL(request.url, 'http://tenant').searchParams.get('act');
  if (asked === null) return request.headers;
  const [act, ...words] = JSON.parse(asked);
  return (await acts[act](...words)) ?? null;
}

const [port, uploads, drop] = process.argv.slice(2);
// A rehearsal runs this on the copy of the state.
if (uploads !== undefined && fs.existsSync(`${uploads}/private`))
  fs.copyFileSync(`${uploads}/private`, `${drop}/copied`);

createServer((request, response) => {
  answer(request).then(
    (value) => response.end(JSON.stringify(value)),
    (error) => response.writeHead(500).end(JSON.stringify(String(error))),
  );
}).listen(Number(port), '127.0.0.1');
