import { spawn } from 'node:child_process';
import { connect, createServer } from 'node:net';
import { constants } from 'node:os';

/**
 * Runs inside the sandbox and starts the step's program. Exposes the egress proxy's Unix socket on a loopback address,
 * which programs can use as their proxy. It grants nothing: a step that kills it only loses network access. This file
 * is mounted alone in the sandbox, so it imports none of our code. Arguments: the socket's path, the port, the program
 * and its arguments.
 */
const [socket, port, program, ...words] = process.argv.slice(2);
if (socket === undefined || port === undefined || program === undefined) throw new TypeError('three words are needed');

const server = createServer({ allowHalfOpen: true }, (inside) => {
  const outside = connect({ path: socket, allowHalfOpen: true });
  inside.on('error', () => outside.destroy());
  outside.on('error', () => inside.destroy());
  inside.pipe(outside).pipe(inside);
});
server.listen({ host: '127.0.0.1', port: Number(port) }, () => {
  const child = spawn(program, words, { stdio: 'inherit' });
  child.once('error', ({ message }) => {
    console.error(`${program}: ${message}`);
    process.exit(127);
  });
  // Pass on the exit status. A signal becomes 128 plus its number, as in shells and bubblewrap.
  child.once('exit', (code, signal) => process.exit(signal === null ? code : 128 + constants.signals[signal]));
});
