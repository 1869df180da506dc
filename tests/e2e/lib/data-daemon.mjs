// A daemon whose parent calls the functions of previews/data.ts by message. Its argument is the fleet's directory.
import { homedir } from 'node:os';
import { ok, ownUser, randomIds, refused, risingId, systemClock, systemTimers } from '@idunn/kernel';

const built = (name) => import(new URL(`../../../packages/daemon/dist/${name}.js`, import.meta.url).href);
const modules = ['core/wiring', 'core/context', 'core/file-log', 'hosts/machine', 'apps/previews/data'];
const [{ wireDaemon }, { openDaemonContext }, { fileLog }, { MACHINE }, data] = await Promise.all(modules.map(built));
const { resultOf } = await built('apps/new-service/add');

function must(outcome) {
  if (!outcome.ok) throw new Error(outcome.refusal.reason);
  return outcome.value;
}

const account = { root: true, home: homedir(), environment: process.env };
const machine = { name: MACHINE, account, user: ownUser(), clock: systemClock(), timers: systemTimers, ids: randomIds };
const daemon = must(await wireDaemon(must(await openDaemonContext(process.argv[2], machine, fileLog))));
must(await daemon.start());
const deps = { ...daemon.parts.drafting, parts: daemon.parts };
const rest = { by: { actor: 'test', tenant: 'local' }, signal: new AbortController().signal, progress() {} };

async function run(target, action) {
  const { engine } = daemon.parts;
  const operationId = risingId(machine.ids, machine.clock, 'op');
  const receipt = await engine.submit({ ...rest.by, ...action, target, operationId });
  if (!receipt.ok) return receipt;
  const { refusal } = await resultOf(engine, receipt.value.transaction);
  return refusal ? refused(refusal) : ok(null);
}

process.on('message', ({ name, order }) => {
  const asked = typeof order === 'string' ? order : { ...rest, ...order, run: (action) => run(order.into, action) };
  void data[name](deps, asked).then((outcome) => process.send(outcome));
});
process.on('disconnect', () => process.exit());
process.send('ready');
