// Upgrades that are broken as their makers published them.
import { use } from '../app.ts';
import { rdmo } from '../apps/rdmo.ts';
import { verdaccio } from '../apps/verdaccio.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { failsInBrowser } from '../browser.ts';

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
  {
    name: 'verdaccio-hides-packages',
    app: verdaccio,
    kind: 'logged-in reads',
    story: 'The website ignores its own tokens, so it lists no private package (verdaccio/verdaccio 5281).',
    from: '6.0.5',
    to: '6.1.6',
    isBroken: (site) => fails(use(verdaccio, site)),
  },
  {
    name: 'verdaccio-stale-list',
    app: verdaccio,
    kind: 'browser',
    story: 'After the login, the page still shows the list of a stranger (verdaccio/verdaccio 5813).',
    from: '6.4.0',
    to: '6.5.0',
    isBroken: (site) => failsInBrowser(site, verdaccio.browserCheck),
  },
];
