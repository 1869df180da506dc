import { join } from 'node:path';
import { makeFleet } from '../tests/e2e/lib/fleet.ts';
import { NO_RELEASE, RELEASE, runByRelease } from '../tests/e2e/lib/released.ts';
import { IS_ROOT } from '../tests/e2e/lib/users.ts';
import { claim, type Proof } from './lib/proof.ts';
import { ATTEMPTS, prepare } from './lib/shared/attempts.ts';
import { bindTenant, deploy, tenantOf } from './lib/shared/server.ts';
import { withScope } from './lib/stage.ts';

/** Fewer attempts than this show too little. */
const LEAST_ATTEMPTS = 14;

export const proof: Proof = {
  name: 'shared-server',
  promise: `No user of a shared server gets at another’s files, ports or fleet; each attempt works against ${RELEASE}.`,
  skip: IS_ROOT ? NO_RELEASE : 'only root runs programs as other users',
  run: ({ note }) =>
    withScope(async (scope) => {
      const [ours, control, other] = [await makeFleet(scope), await makeFleet(scope), await makeFleet(scope)];
      // The protections have no switch: the release from before them is the control.
      await runByRelease(control);
      await bindTenant(other, join(other.work, 'tenant'), { user: 'lp' });
      await other.daemon();
      await deploy(other, 'tenant');
      const [neighbour, neighbourFiles] = [tenantOf(other), join(other.work, 'tenant/uploads')];
      await neighbour('fs', 'writeFile', `${neighbourFiles}/private`, 'private');
      const servers = [ours, control].map((fleet) => ({
        fleet,
        isProtected: fleet === ours,
        neighbour,
        neighbourFiles,
      }));
      await Promise.all(servers.map(prepare));
      const through: string[] = [];
      const controlsFailed: string[] = [];
      for (const [name, attempt] of Object.entries(ATTEMPTS)) {
        const [came, cameUnprotected] = await Promise.all(servers.map(attempt));
        note(`${came ? 'THROUGH' : 'held   '} ${cameUnprotected ? '' : 'CONTROL FAILED '}${name}`);
        if (came) through.push(name);
        if (!cameUnprotected) controlsFailed.push(name);
      }
      const attempts = Object.keys(ATTEMPTS).length;
      return {
        figures: { attempts, through: through.length, controlsThrough: attempts - controlsFailed.length },
        claims: [
          claim(`at least ${LEAST_ATTEMPTS} attempts were made`, attempts >= LEAST_ATTEMPTS),
          claim(['none came through', ...through].join('; '), through.length === 0),
          claim([`each came through against ${RELEASE}`, ...controlsFailed].join('; '), controlsFailed.length === 0),
        ],
      };
    }),
};
