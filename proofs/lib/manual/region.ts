import type { Chapter } from './step.ts';

const GUIDE = 'docs/guides/two-machines.md';
const PLACES = { 'https://s3.example.org/acme-idunn': '$BUCKET', '10.0.0.11': '$WEB1', '10.0.0.12': '$WEB2' };
export const BUCKET_KEY = {
  'access key id': 'source /root/bucket-key; echo $AWS_ACCESS_KEY_ID',
  'secret access key': 'source /root/bucket-key; echo $AWS_SECRET_ACCESS_KEY',
};

/** The guide to two machines from its first command to its last, and the other pages about regions. */
export const region: Chapter = [
  {
    page: GUIDE,
    begins: 'idunn region init',
    fill: PLACES,
    on: 'web1',
    answers: BUCKET_KEY,
    except: { 'idunn region join': 'a server with sshd, which the proof grow has' },
  },
  { page: 'docs/guides/region.md', begins: 'idunn region init', fill: PLACES, answers: BUCKET_KEY },
  {
    page: GUIDE,
    begins: 'idunn move album',
    on: 'web1',
    before: 'described album 8100; idunn up album; curl -fsS -d first http://127.0.0.1:8100',
    shows: /region main +2 machines[^]*album +web2/,
    after: 'eventually "status_has \'warm copy on web1\'"',
  },
  { page: GUIDE, begins: 'idunn drain', on: 'web1', shows: /album → web1 +moved/ },
  {
    page: 'docs/guides/region.md',
    begins: 'idunn restore album --at',
    on: 'web1',
    before: 'date +%FT%T > /root/moment; sleep 2; curl -fsS -d second http://127.0.0.1:8100',
    fill: { '--at 10m': '--at 1s', '2027-01-31T14:05': '$(cat /root/moment)' },
    after: `has_note 8100 '["first"]'`,
  },
  {
    page: GUIDE,
    begins: 'idunn region ended',
    powerOff: 'web1',
    before: 'eventually "status_has \'web1.*silent\'"',
    answers: { 'to go on: ': 'echo web1 is off' },
    shows: /web1 has sent no heartbeat for/,
    after: `eventually "status_has 'may be lost: writes on web1'"; eventually "has_note 8100 first"`,
  },
  {
    page: GUIDE,
    begins: 'idunn region dismiss',
    powerOn: 'web1',
    before: 'eventually "status_has dismiss"',
    answers: { 'to go on: ': 'echo album' },
  },
  {
    page: 'docs/guides/region.md',
    begins: 'idunn drain',
    on: 'web1',
    before: 'idunn move album web1',
    shows: /→ web2 +moved +pause [^]*web1 has no service of the region and takes none until/,
  },
  { page: 'docs/guides/region.md', begins: 'idunn region rekey', on: 'web1' },
];
