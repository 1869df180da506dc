import type { Chapter } from './step.ts';

const page = 'docs/concepts/guarantees.md';
const HEALTHY = `eventually "status_has '^notes .*healthy'"`;

/** The checks that a reader can make of each promise, and the way to the page. */
export const promises: Chapter = [
  {
    page,
    begins: 'idunn status notes | grep lease',
    before: 'idunn setup --yes; described notes 8100; idunn up notes',
    shows: /epoch 1, held by (\w+)[^]*epoch 2, held by (?!\1)/,
  },
  { page, begins: 'idunn verify' },
  {
    page,
    begins: 'idunn restart',
    after: `journalctl --unit idunn-main | grep status=9/KILL
      test "$(idunn history notes | grep --count ' restart ')" = 2`,
  },
  {
    page,
    begins: 'kill -9',
    fill: { PID: '$(pid_of notes)' },
    after: 'eventually "idunn history notes | grep \'continuity *restored\'"',
  },
  {
    page,
    begins: 'kill -STOP',
    before: `${HEALTHY}; pid_of observer > /root/observer`,
    fill: { PID: '$(cat /root/observer)' },
    shows: /^notes (?!.*healthy)/m,
    after: HEALTHY,
  },
  { page, begins: 'idunn plan', shows: /^what to do: /m },
  { page: 'docs/guides/dashboard.md', begins: 'idunn open', shows: /http:\/\/\S+:\d+\/\S+[^]*The link logs in once/ },
  {
    page: 'docs/guides/dashboard.md',
    begins: 'idunn session list',
    // A link of a relay ends with its command, so one is left running.
    before: `setsid -f idunn open --print </dev/null >/root/link 2>&1; eventually 'grep -q http /root/link'`,
    shows: /user:root/,
    after: 'test -z "$(idunn session list | grep user:root)"',
  },
];
