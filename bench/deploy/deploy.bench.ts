import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { withScope } from '../../proofs/lib/stage.ts';
import type { Benchmark, Run } from '../lib/benchmark.ts';
import { isInstalled } from '../router/programs.ts';
import { type Measured, outcomeOf } from './outcome.ts';

/** kamal-proxy listens on every address, hence the network. Every process ends with the first one. */
const NAMESPACES = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** As the first process, the shell reaps what is orphaned. */
const REAPER = ['bash', '-c', '"$@"; exit $?', 'bash'];
const END_MS = 30_000;

function contest({ quick, note }: Run): Promise<Measured> {
  return withScope(async (scope) => {
    const program = [process.execPath, '--conditions=source', join(import.meta.dirname, 'contest.ts')];
    // Detached, so that Ctrl-C reaches only us, and the contest ends its parts in order.
    const child = spawn('unshare', [...NAMESPACES, ...REAPER, ...program, ...(quick ? ['--quick'] : [])], {
      detached: true,
    });
    const closed = once(child, 'close');
    const lines = createInterface(child.stderr).on('line', note);
    scope.after(async () => {
      // What an interrupt breaks is no news.
      lines.off('line', note);
      child.stdin.destroy();
      const late = setTimeout(() => child.kill('SIGKILL'), END_MS);
      await closed;
      clearTimeout(late);
    });
    const [said] = await Promise.all([text(child.stdout), closed]);
    if (child.exitCode !== 0) throw new Error('The contest failed; its last lines say why.');
    const measured = JSON.parse(said) as Measured;
    const hasFailed = measured.all.some(({ failure }) => failure !== undefined) || typeof measured.slow === 'string';
    if (hasFailed) process.exitCode = 1;
    return measured;
  });
}

export const benchmark: Benchmark = {
  about: 'Deployments under load, kills and `up`, beside kamal-proxy, nginx, systemd and Nomad',
  prepare() {
    if (process.getuid?.() !== 0) return 'it makes namespaces: run it as root';
    if (!isInstalled('ip')) return 'ip is missing: apt-get install iproute2';
    // In a process of its own: its words must stay out of `--json`, and its failure only leaves Nomad out.
    const install = "(await import('../../scripts/lib/preparation.mjs')).installNomad()";
    spawnSync(process.execPath, ['--eval', install], { cwd: import.meta.dirname, stdio: ['ignore', 2, 2] });
    return undefined;
  },
  run: async (run) => outcomeOf(await contest(run)),
};
