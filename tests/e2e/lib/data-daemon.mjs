// A daemon whose parent calls the functions of previews/data.ts by message. Its argument is the fleet's directory.
import { homedir } from 'node:os';
import { ownUser, randomIds, systemClock, systemTimers } from '@idunn/kernel';

const built = (name) => import(new URL(`../../../packages/daemon/dist/${name}.js`, import.meta.url).href);
const modules = ['compose', 'context', 'file-log', 'machine', 'previews/data'];
const [{ compose }, { openDaemonContext }, { fileLog }, { MACHINE }, data] = await Promise.all(modules.map(built));

function must(outcome) {
  if (!outcome.ok) throw new Error(outcome.refusal.reason);
  return outcome.value;
}

const account = { root: true, home: homedir(), environment: process.env };
const machine = { name: MACHINE, account, user: ownUser(), clock: systemClock(), timers: systemTimers, ids: randomIds };
const daemon = must(await compose(must(await openDaemonContext(process.argv[2], machine, fileLog))));
must(await daemon.start());
const deps = { ...daemon.parts.drafting, parts: daemon.parts };
const rest = { by: { actor: 'test', tenant: 'local' }, signal: new AbortController().signal, progress() {} };
process.on('message', ({ name, order }) => {
  const asked = typeof order === 'string' ? order : { ...rest, ...order };
  void data[name](deps, asked).then((outcome) => process.send(outcome));
});
process.on('disconnect', () => process.exit());
process.send('ready');
