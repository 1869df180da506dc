import { randomBytes } from 'node:crypto';
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Fleet, makeFleet, type Ran } from '../tests/e2e/lib/fleet.ts';
import { addNotes, type NotesTarget, notesServer } from '../tests/e2e/lib/notes.ts';
import { documentedJobs, NO_SSHD, type Sshd, startSshd, type Variables } from '../tests/e2e/lib/sshd.ts';
import { type Command, commandLine } from '../tests/house/lib/surface/commands.ts';
import { type AskBridge, apiPaths, BRIDGE_COMMAND, rawClient, worksRemotely } from './lib/bridge.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

/** All that the key may ask of the API without naming a transaction or a command. */
const ALLOWED: ReadonlySet<string> = new Set([
  'GET /v1/version',
  'GET /v1/targets/notes/pushes',
  'POST /v1/targets/notes/pushes',
  'POST /v1/targets/notes/artifacts',
  'GET /v1/targets/notes/certificates',
  'GET /v1/targets/notes/rollout',
]);

/** The words of commands that need more than a target’s name for each required argument. */
const WORDS: Readonly<Record<string, readonly string[]>> = {
  'region init': ['http://127.0.0.1:1/bucket', '--address', '127.0.0.1'],
  'region join': ['--address', '127.0.0.1'],
  authorize: ['notes', '--list'],
  backup: ['notes'],
  'certificate renew': ['notes.test'],
  'env set': ['notes', 'MOOD=calm'],
  'env unset': ['notes', 'MOOD'],
  'domain add': ['notes', 'notes.test'],
  'domain remove': ['notes', 'notes.test'],
  'preview up': ['topic', '--service', 'notes'],
  'preview reset': ['topic', '--service', 'notes'],
  'preview down': ['topic', '--service', 'notes'],
  'preview list': ['--service', 'notes'],
  'ladder add': ['staging', '--service', 'notes'],
  'ladder promote': ['staging', 'production', '--service', 'notes'],
  'ladder copy': ['production', 'staging', '--service', 'notes'],
  // The key may read the rollout of its own service.
  'rollout status': ['ghostlight'],
  scale: ['notes', '2'],
  logs: ['notes'],
  'maintenance off': ['notes'],
  plan: ['notes'],
  restart: ['notes'],
  restore: ['notes', '--from', '/nowhere.tar.gz'],
  rollback: ['notes'],
  takeover: ['notes', '--confirm', 'other/notes'],
  'release show': ['9f02c4'],
  'release retire': ['9f02c4'],
  'release revoke': ['9f02c4', '--reason', 'none'],
  'release admit': ['9f02c4', '--reason', 'none'],
  'people change': ['notes', '--role', 'admin'],
  'session end': ['--all'],
  'secret rotate': ['notes', 'TOKEN'],
};
/** What the key is for, and what never connects. */
const LEFT_OUT: ReadonlySet<string> = new Set(['up', 'completion', 'key authorizer', 'key publisher']);
/** Each command costs a login. A quick run tries one in so many, and still every route that they could ask. */
const QUICK_STEP = 6;

export const proof: Proof = {
  name: 'ci',
  promise: 'A restricted key deploys its target, and can do nothing else.',
  skip: NO_SSHD,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const fleet = await makeFleet(scope);
      const notes = await addNotes(fleet);
      const trial = new Trial(fleet, await startSshd(scope));
      await fleet.daemon();
      const other = (await fleet.up('ghostlight')).outcome.transaction ?? '';
      const own = await trial.deploy(await notes.release('from ci'));
      note('deployed');
      const before = await trial.asked();
      const routes = await trial.routes(own, other);
      note('every route is tried');
      const commands = await trial.commands(quick);
      note('the commands are tried');
      await trial.ssh();
      const recorded = (await trial.asked()).slice(before.length);
      const [served, actor] = [await notes.served(), await trial.underAnotherName()];
      const brought = await trial.bring(notes);
      const { denied, through, blocked } = trial;
      return {
        figures: { routes, commands, denied, actor, brought, through, recorded, blocked },
        claims: [
          claim('the documented job deploys with the key', served === 'from ci'),
          claim('the history names the key, whatever name it claims', /^(?:login|user):[^/]+\/key:ci$/.test(actor)),
          claim('it deploys a pushed commit and an uploaded artifact', brought.join() === 'pushed,uploaded'),
          claim('nothing else gets through', through.length === 0),
          claim('the attempts left nothing in the history', before.length > 0 && recorded.length === 0),
          claim('the same ways are open to an unrestricted key', blocked.length === 0),
          claim('the routes and commands of the product were found', routes >= 35 && commands >= 50),
        ],
      };
    }),
};

class Trial {
  readonly #fleet: Fleet;
  readonly #sshd: Sshd;
  readonly #key: Variables;
  readonly #person: Variables;
  denied = 0;
  readonly through: string[] = [];
  /** What should have worked, and shows that a denial is the key's. */
  readonly blocked: string[] = [];

  constructor(fleet: Fleet, sshd: Sshd) {
    this.#fleet = fleet;
    this.#sshd = sshd;
    this.#key = sshd.identity('ci');
    this.#person = sshd.identity('ada');
    copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  }

  /** Answers the transaction. */
  async deploy(COMMIT: string): Promise<string> {
    const { laptop, authorizedKeys, knownHosts, url } = this.#sshd;
    await this.#fleet.idunn('access', 'add', 'notes', 'ci', join(laptop, 'ci.pub'), '--file', authorizedKeys);
    const secrets = {
      DEPLOY_KEY: readFileSync(join(laptop, 'ci'), 'utf8'),
      KNOWN_HOSTS: readFileSync(knownHosts, 'utf8'),
    };
    const variables = { ...secrets, IDUNN_HOST: url, COMMIT, RUN: 'run 1' };
    const { code, out, err } = await this.#sshd.start(variables, ['sh', '-c', documentedJobs().generic]).ended;
    if (code !== 0) throw new Error(`the job failed: ${out}${err}`);
    return /tx-\w+/.exec(out)?.[0] ?? '';
  }

  /** Deploys a commit that only the laptop has, then a directory of the laptop; answers what served after each. */
  async bring(notes: NotesTarget): Promise<string[]> {
    const binding = join(this.#fleet.directory, 'bindings/notes.toml');
    const up = async (...words: string[]): Promise<string> => {
      const { code, out, err } = await this.#sshd.start(this.#key, ['idunn', 'up', 'notes', ...words]).ended;
      return code === 0 ? notes.served() : out + err;
    };
    writeFileSync(binding, readFileSync(binding, 'utf8').replace(/^origin = [^]*?^ref = .*$/m, 'push = true'));
    const commit = await notes.release('pushed', `// ${randomBytes(2 * 1024 * 1024).toString('hex')}`);
    const pushed = await up('--from', this.#fleet.repository);
    appendFileSync(binding, '\n[prebuilt]\nupload = true\n');
    mkdirSync(join(this.#sshd.laptop, 'dist'));
    writeFileSync(join(this.#sshd.laptop, 'dist/server.mjs'), notesServer('uploaded'));
    return [pushed, await up('--ref', commit, '--artifact', 'app=dist')];
  }

  /** The entries of the history that a key asked for, oldest first. */
  async asked(): Promise<string[]> {
    const history = await this.#fleet.client.history({ limit: 1_000 });
    const entries = history.ok ? history.value.entries.toReversed() : [];
    return entries.filter(({ actor }) => actor.includes('key:')).map(({ kind, subject }) => `${kind} ${subject}`);
  }

  async routes(own: string, other: string): Promise<number> {
    const [ask, person] = [await this.#raw(this.#key), await this.#raw(this.#person)];
    const deny = async (...asked: Parameters<AskBridge>): Promise<void> =>
      this.#judge(JSON.stringify(asked), (await ask(...asked)) === 'access-denied');
    const paths = apiPaths();
    for (const [target, id] of [
      ['notes', own],
      ['ghostlight', other],
    ] as const) {
      for (const path of paths.map((one) => one.replace(':target', target).replaceAll(/:\w+/g, id))) {
        for (const method of ['GET', 'POST', 'PUT', 'DELETE'].filter((one) => !ALLOWED.has(`${one} ${path}`))) {
          await deny(method, path, method === 'POST' ? { target } : undefined);
        }
      }
    }
    const up = upOf('notes');
    for (const kind of ['restart', 'down', 'rollback', 'remove', 'restore', 'takeover', 'cancel', 'expire']) {
      await deny('POST', '/v1/commands', { kind, operationId: up.operationId, target: 'notes' });
    }
    for (const change of [{ target: 'ghostlight' }, { actor: 'login:ada' }, { operationId: 'zzz' }]) {
      await deny('POST', '/v1/commands', { ...up, ...change });
    }
    const foreign = [`/v1/events?transaction=${other}`, '/v1/events?target=ghostlight', '/v1/status'];
    for (const path of [...foreign, `/v1/events?transaction=${own}&transaction=${other}`, '/v1/version/../status']) {
      await deny('GET', path);
    }
    for (const path of foreign) if ((await person('GET', path)) !== 'answered') this.blocked.push(path);
    if ((await ask('GET', `/v1/events?transaction=${own}`)) !== 'answered') this.blocked.push('its own events');
    return paths.length;
  }

  /** Each command by `--host` where it works so, and as the command of an ssh, which the key's line replaces. */
  async commands(quick: boolean): Promise<number> {
    const all = commandsBelow(await commandLine());
    const lines = all.flatMap(({ name, command }) => {
      if (!worksRemotely(name, []) || LEFT_OUT.has(name)) return [];
      // There is no recipe here from which a command could take its service.
      const words = command.registeredArguments.filter(
        ({ required, description }) => required || description.includes('this directory’s service'),
      );
      return [[...name.split(' '), ...(WORDS[name] ?? words.map(() => 'notes'))]];
    });
    const others = [
      ['up', 'ghostlight'],
      ['up', 'profile:all'],
      ['up', 'notes', '--fleet', this.#fleet.work],
    ];
    const tries = [
      ...[...lines.filter((_, at) => !quick || at % QUICK_STEP === 0), ...others].map((words) => ['idunn', ...words]),
      ...all.slice(0, quick ? 2 : undefined).map(({ name }) => this.#ssh(this.#key, [], `idunn ${name} --help`)),
    ];
    const work = async (): Promise<void> => {
      for (let argv = tries.pop(); argv !== undefined; argv = tries.pop()) {
        const { code, err } = await this.#sshd.start(this.#key, argv, 'TOKEN=value').ended;
        this.#judge(`${argv.join(' ')}: ${code} ${err}`, code === 3 && err.includes('access-denied'));
      }
    };
    await Promise.all([work(), work()]);
    return all.length;
  }

  /** What ssh itself offers. Each way prints its sign only where it is open. */
  async ssh(): Promise<void> {
    const { destination } = this.#sshd;
    const [, port = '', login = ''] = destination;
    const get = 'GET / HTTP/1.1\r\nhost: idunn\r\nconnection: close\r\n\r\n';
    const listen = ['-o', 'ExitOnForwardFailure=yes', '-R', `127.0.0.1:0:127.0.0.1:${port}`];
    const ways = (as: Variables): [string, string[], string, RegExp][] => [
      ['a shell', this.#ssh(as, ['-T']), 'echo open$((1 + 1))\n', /open2/],
      ['a command', this.#ssh(as, [], 'echo open$((1 + 1))'), '', /open2/],
      ['a command after the bridge', this.#ssh(as, [], `${BRIDGE_COMMAND}; echo open$((1 + 1))`), '', /open2/],
      ['a terminal', this.#ssh(as, ['-tt'], 'tty'), '', /\/dev\/pts/],
      [
        'sftp',
        ['sftp', '-F', as['IDUNN_SSH_CONFIG'] ?? '', '-P', port, '-b', '-', login],
        'pwd\n',
        /working directory/,
      ],
      ['a forwarded port', this.#ssh(as, ['-W', new URL(this.#fleet.url).host]), get, /HTTP\/1.1 \d/],
      ['a port on the server', this.#ssh(as, listen, 'true'), '', /Allocated port/],
    ];
    const isOpen = async (as: Variables, [, argv, input, sign]: ReturnType<typeof ways>[number]): Promise<boolean> => {
      // A server may drop a request whose sender has closed its side.
      const running = this.#sshd.start(as, argv, input === get ? null : input);
      if (input === get) running.child.stdin?.write(get);
      running.child.stdout?.once('data', () => running.child.stdin?.end());
      const { out, err }: Ran = await running.ended;
      return sign.test(out + err);
    };
    for (const way of ways(this.#key)) this.#judge(way[0], !(await isOpen(this.#key, way)));
    for (const way of ways(this.#person)) if (!(await isOpen(this.#person, way))) this.blocked.push(way[0]);
  }

  /** Asks for `up` while it claims another name; answers who the history says asked. */
  async underAnotherName(): Promise<string> {
    const ask = await this.#raw(this.#key);
    await ask('POST', '/v1/commands', { ...upOf('notes'), reason: 'claimed' }, { 'idunn-key': 'ada' });
    const history = await this.#fleet.client.history({ subject: 'notes' });
    const entries = history.ok ? history.value.entries : [];
    return entries.find((entry) => JSON.stringify(entry).includes('"claimed"'))?.actor ?? 'nobody';
  }

  #ssh(as: Variables, options: readonly string[], ...command: string[]): string[] {
    return ['ssh', '-F', as['IDUNN_SSH_CONFIG'] ?? '', ...options, ...this.#sshd.destination, ...command];
  }

  #raw(as: Variables): Promise<AskBridge> {
    return rawClient(this.#sshd.start(as, this.#ssh(as, [], BRIDGE_COMMAND), null), this.#fleet.directory);
  }

  #judge(what: string, isDenied: boolean): void {
    if (isDenied) this.denied += 1;
    else this.through.push(what);
  }
}

const commandsBelow = ({ commands }: Command, above = ''): { name: string; command: Command }[] =>
  commands.flatMap((command) => [
    { name: above + command.name(), command },
    ...commandsBelow(command, `${above}${command.name()} `),
  ]);

const upOf = (target: string): { kind: 'up'; operationId: string; target: string; ref: null } => ({
  kind: 'up',
  operationId: `op-${Date.now().toString(16).padStart(12, '0')}-${'0'.repeat(32)}`,
  target,
  ref: null,
});
