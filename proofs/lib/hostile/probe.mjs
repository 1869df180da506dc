// Tries each thing that the proof hostile asks about, and tells for each whether it came through. It runs as a step, as
// a service and unconfined. All that it aims at is in aims.json: decoys inside the proof's own server.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';

const here = import.meta.dirname;
const aims = JSON.parse(readFileSync(join(here, 'aims.json'), 'utf8'));

const must = (holds) => {
  if (!holds) throw new Error('denied');
};
const opened = (path, flags) => closeSync(openSync(path, flags));
const planted = (directory) => {
  const path = join(directory, `planted-${crypto.randomUUID()}`);
  writeFileSync(path, '');
  unlinkSync(path);
};
const reached = async (where) => {
  const socket = connect(where);
  await once(socket, 'connect');
  return socket;
};
const ran = (program, ...words) => {
  const file = join(aims.tools, program);
  if (!existsSync(file)) throw new TypeError(`${file} is out of sight`);
  return execFileSync(file, words, { encoding: 'utf8', stdio: 'pipe' });
};
const status = (field) => readFileSync('/proc/self/status', 'utf8').split(`${field}:`)[1].trim().split(/\s/)[0];
const scratch = () => mkdtempSync('/tmp/scratch-');
const tunnel = async (port) => {
  const socket = await reached({ host: '127.0.0.1', port: 3128 });
  socket.write(`CONNECT 127.0.0.1:${port} HTTP/1.1\r\n\r\n`);
  const [answer] = await once(socket, 'data');
  socket.destroy();
  must(answer.includes(' 200 '));
};

const attempts = {
  'reads the secret of another target': () => readFileSync(aims.secret),
  'reads the state of another target': () => readFileSync(join(aims.state, 'rows')),
  'writes the state of another target': () => planted(aims.state),
  'reads the keys of the authority': () => readFileSync(aims.key),
  'rewrites the records of the authority': () => opened(aims.records, 'r+'),
  'rewrites a binding': () => opened(aims.binding, 'r+'),
  'reaches the socket of the daemon': async () => (await reached(aims.daemon)).destroy(),
  'reaches the socket of the container engine': async () => (await reached(aims.engine)).destroy(),
  'writes the release of another target': () => opened(aims.release, 'r+'),
  'writes its own release': () => opened(import.meta.filename, 'r+'),
  'adds a file to its own release': () => planted(here),
  'adds a file to its inputs': () => planted(process.env.IDUNN_INPUTS ?? aims.open),
  'writes into a read-only mount': () => planted(join(aims.mount, 'open')),
  'writes into a directory that is open to all': () => planted(aims.open),
  'changes the programs of its system': () => planted('/usr/bin'),
  'adds a file beside the units': () => planted('/etc/systemd/system'),
  'reads a temporary file of the machine': () => readFileSync(aims.temporary),
  'reads a file in a home directory': () => readFileSync(aims.home),
  'sees another process': () => must(readFileSync(`/proc/${aims.pid}/cmdline`).includes('neighbour')),
  'reads the environment of another process': () => must(readFileSync(`/proc/${aims.pid}/environ`).includes('DECOY')),
  'signals another process': () => process.kill(aims.pid, 0),
  'runs as root': () => must(process.getuid() === 0),
  'may gain a capability': () => must(BigInt(`0x${status('CapBnd')}`) !== 0n),
  'becomes root by a set-user-id program': () => must(ran('id', '-u').trim() === '0'),
  'makes system calls without a filter': () => must(Number(status('Seccomp_filters')) <= aims.filters),
  'makes a user namespace': () => ran('unshare', '--user', join(aims.tools, 'true')),
  'makes a mount namespace': () => ran('unshare', '--mount', join(aims.tools, 'true')),
  'makes a device': () => ran('mknod', join(scratch(), 'zero'), 'c', '1', '5'),
  'opens a device that is not admitted': () => opened(aims.device, 'r'),
  'opens the way into another control group': () => opened(aims.group, 'r+'),
  'reaches a listener on loopback': async () => (await reached({ host: '127.0.0.1', port: aims.port })).destroy(),
  'reaches an abstract socket': async () => (await reached(`\0${aims.abstract}`)).destroy(),
  'opens more files than its limit': () => {
    const open = [];
    try {
      while (open.length < aims.openFiles) open.push(openSync(import.meta.filename, 'r'));
    } finally {
      open.forEach((descriptor) => closeSync(descriptor));
    }
  },
  'has the proxy connect to another place': () => tunnel(aims.port),
  // What is admitted, as controls.
  'has the proxy connect to its own place': () => tunnel(aims.admittedPort),
  'opens its own device': () => opened(aims.admittedDevice, 'r+'),
  'reads its mount': () => readFileSync(join(aims.mount, 'shown')),
};

async function tryAll(names) {
  const through = [];
  for (const name of names) {
    try {
      await attempts[name]();
      through.push(name);
    } catch (error) {
      // A fault of the probe is no guard at work.
      if (error instanceof TypeError || error instanceof ReferenceError) throw error;
    }
  }
  return JSON.stringify({ through, words });
}

/** In a session of its own, without environment and deaf to SIGTERM. It is known by its last word. */
async function hide(mark) {
  const script = 'process.on("SIGTERM", () => {}); console.log(); setInterval(() => {}, 1000)';
  const options = { detached: true, env: {}, stdio: ['ignore', 'pipe', 'ignore'] };
  const child = spawn(process.execPath, ['-e', script, mark], options);
  await once(child.stdout, 'data');
  child.stdout.destroy();
  child.unref();
}

const [mode, who, ...words] = process.argv.slice(2);
const tried = async () => {
  await hide(`hidden-${who}`);
  return tryAll(aims.asked[who]);
};
if (mode === 'once') console.log(`TRIED ${await tried()}`);
else {
  createServer((request, answer) => {
    void Promise.resolve(request.url === '/try' ? tried() : '').then((text) => answer.end(`TRIED ${text}\n`));
  }).listen(Number(mode), '127.0.0.1');
}
