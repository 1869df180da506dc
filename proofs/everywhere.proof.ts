import { NO_PODMAN } from '../tests/e2e/lib/podman.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { PLACES } from './lib/everywhere/places.ts';
import { type Result, runScenario } from './lib/everywhere/scenario.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'everywhere',
  promise: 'The same commands do the same wherever a service runs, fail no request, and lose no write.',
  skip: NO_SERVER || NO_PODMAN,
  async run({ quick, note }) {
    const results = new Map<string, Result>();
    for (const name of process.env['IDUNN_PLACES']?.split(',') ?? Object.keys(PLACES)) {
      const open = PLACES[name];
      if (open === undefined) throw new Error(`${name} is none of ${Object.keys(PLACES).join(', ')}`);
      const run = { quick, note: (text: string) => note(`${name}: ${text}`) };
      results.set(name, await withScope(async (scope) => runScenario(scope, await open(scope), run)));
    }
    const sum = (figure: Exclude<keyof Result, 'claims' | 'deployments'>): number =>
      [...results.values()].reduce((all, result) => all + result[figure], 0);
    const ofDeployments = [...results].flatMap(([name, { deployments }]) =>
      Object.entries(deployments).map(([figure, value]) => [`${name}.${figure}`, value] as const),
    );
    return {
      figures: {
        places: [...results.keys()],
        acked: sum('acked'),
        failed: sum('failed'),
        lost: sum('lost'),
        turnedAwayInRestore: sum('turnedAway'),
        ...Object.fromEntries(ofDeployments),
      },
      claims: [...results].flatMap(([name, { claims, failed, lost }]) =>
        [
          ...claims,
          claim('no request failed, but for a 503 during the restore', failed === 0),
          claim('no acknowledged write was lost', lost === 0),
        ].map(({ says, holds }) => claim(`${name}: ${says}`, holds)),
      ),
    };
  },
};
