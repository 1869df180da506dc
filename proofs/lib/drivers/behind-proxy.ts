import type { Server } from '../../../tests/e2e/lib/server.ts';
import { claim, type Proof, type ProofRun } from '../proof.ts';
import { withScope } from '../stage.ts';
import { PORT, setStage } from './stage.ts';
import { deployUnderLoad } from './under-load.ts';

/** Deploy-under-load with each activation as a unit of systemd, behind the distribution's own unit of a proxy. */
export const unitsBehind = (
  proxy: 'haproxy' | 'nginx',
  enable: (server: Server) => Promise<unknown>,
  run: ProofRun,
): ReturnType<Proof['run']> =>
  withScope(async (scope) => {
    const stage = await setStage(scope, {
      prepare: async (server) => void (await enable(server)),
      tables: { workload: 'driver = "systemd"', route: `driver = "${proxy}"` },
    });
    const { figures, claims } = await deployUnderLoad(scope, stage, run);
    const sh = (line: string): Promise<string> => stage.server.sh(line);
    const listener = await sh(`ss --no-header --listening --tcp --processes sport = :${PORT}`);
    const pid = (await sh('pgrep --newest --uid ghost,ghost-2')).trim();
    const unit = (await sh(`ps -o unit:200= -p ${pid}`)).trim();
    const mainPid = (await sh(`systemctl show --property=MainPID --value ${unit}`)).trim();
    return {
      figures,
      claims: [
        ...claims,
        claim(`${proxy} listens on the route's port`, listener.includes(`"${proxy}"`)),
        claim('the program is the main process of a unit', mainPid === pid),
      ],
    };
  });
