// Upgrades that are broken as their makers published them.
import { rdmo } from '../apps/rdmo.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';

export const cases: BrokenUpgrade[] = [
  {
    name: 'rdmo-without-assets',
    app: rdmo,
    kind: 'comparison',
    story: 'The package lacks its built scripts and styles, so no page works (rdmorganiser/rdmo 1557).',
    from: '2.4.0',
    to: '2.4.1',
    isBroken: (site) => fails(site.visitor().open('/')),
  },
];
