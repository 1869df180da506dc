import { textOf } from '../facts.ts';
import { suspicion } from '../model.ts';
import type { Framework } from './framework.ts';

export const pocketBase: Framework = {
  name: 'PocketBase',
  language: 'go',
  detect: (facts) =>
    /\bgithub\.com\/pocketbase\/pocketbase\b/.test(textOf(facts, 'go.mod') ?? '') ? 'go.mod names it' : null,
  starts: () => [
    {
      argv: ['out/program', 'serve', '--http', '{host}:{port}', '--dir', '{state}'],
      because: 'serve is the server of PocketBase',
    },
  ],
  settings: () => ({
    health: { path: '/api/health', because: 'PocketBase answers there' },
    stores: [{ id: 'data', kind: 'files', path: 'pb_data' }],
    guesses: [suspicion('its state is the directory pb_data', 'PocketBase keeps databases and uploads there')],
  }),
};
