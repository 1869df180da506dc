// The case of the proof's quick form. Its author knew the rules.
import { nodeRed } from '../apps/node-red.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';

export const cases: BrokenUpgrade[] = [
  {
    name: 'node-red-other-folder',
    app: nodeRed,
    kind: 'comparison',
    story: 'The image keeps its data in another folder, so Node-RED starts without any flow.',
    config: { Cmd: ['node-red', '--userDir', '/root/.node-red', '--settings', '/config/settings.js'] },
    isBroken: (site) => fails(site.visitor().open('/rooms/kitchen', 'degrees')),
  },
];
