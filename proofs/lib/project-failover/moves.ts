// The planned moves: to an agent outside any region, and drains within one.
import { spread } from '../proof.ts';
import { allowSsh, WITH_SSH } from '../region/ssh.ts';
import { NAME } from './files.ts';
import type { Met, RegionEvent, Stage } from './stage.ts';

const PAUSE_ALLOWANCE_MS = 3_000;

function judge(stage: Stage, event: string, moves: readonly Met[]): void {
  const sum = (figure: keyof Met): number => moves.reduce((total, one) => total + one[figure], 0);
  const { p50, max } = spread(moves.map(({ longestWaitMs }) => longestWaitMs));
  const [lost, failed] = [sum('lost'), sum('failed')];
  stage.report(event, {
    count: moves.length,
    requests: sum('requests'),
    lost,
    failed,
    pauseMs: p50,
    longestPauseMs: max,
  });
  stage.claim(`${event}: no write was lost, and no request failed`, lost === 0 && failed === 0);
  stage.aim(`${event}, the longest pause in ms`, max, stage.plainRestartMs + PAUSE_ALLOWANCE_MS);
}

/** Moves the project to `web3` and back, until it has moved `count` times. DNS changes only after each move. */
export async function moveOutside(stage: Stage, count: number): Promise<void> {
  const [web1, web3] = [stage.site.host('web1'), stage.site.host('web3')];
  await allowSsh(web1, [web3]);
  const type = (line: string): Promise<string> => web1.sh(line, { environment: WITH_SSH });
  await type('idunn machine add root@web3 --yes');
  const moves: Met[] = [];
  while (moves.length < count) {
    const to = moves.length % 2 === 0 ? web3 : web1;
    const met = await stage.underWrites(async () => {
      await type(`idunn move ${NAME} ${to.name} --yes`);
      await stage.clients.more();
      stage.clients.addresses = [to.address];
    });
    const isThere = (await to.run(['pgrep', '--full', String.raw`worker\.mjs`])).code === 0;
    stage.claim(`move ${moves.push(met)} took the project to ${to.name}`, isThere);
    stage.note(`move ${moves.length}: ${JSON.stringify(met)}`);
  }
  judge(stage, 'moves', moves);
}

export const drain: RegionEvent = async (stage, count) => {
  const drains: Met[] = [];
  let moved = 0;
  let home = await stage.steadyHome();
  while (drains.length < count) {
    const from = home;
    const met = await stage.underWrites(() => from.sh(`idunn drain ${from.name}`));
    stage.note(`drain ${drains.push(met)}: ${JSON.stringify(met)}`);
    await from.sh(`idunn drain ${from.name} --end`);
    home = await stage.steadyHome();
    if (home !== from) moved++;
  }
  stage.claim('each drain moved the project', moved === count);
  judge(stage, 'drains', drains);
};
