import { BUCKET_KEY } from './region.ts';
import type { Chapter } from './step.ts';

const page = 'docs/guides/offsite.md';
const fill = { 'https://s3.example.org/BUCKET': '$BUCKET' };

/** A server with the default settings loses its power for good, and a bare one takes over. */
export const offsite: Chapter = [
  {
    page,
    begins: 'idunn offsite init',
    before: 'described notes 8100; idunn up notes; curl -fsS -d first http://127.0.0.1:8100',
    fill,
    answers: BUCKET_KEY,
    after: `curl -fsS -d second http://127.0.0.1:8100; idunn offsite backup
      ssh fresh 'cat > /root/idunn-offsite.key' < /root/idunn-offsite.key`,
  },
  {
    page,
    begins: 'idunn offsite restore',
    powerOff: 'lost',
    on: 'fresh',
    directory: '/root',
    fill,
    answers: { ...BUCKET_KEY, 'stopped for good?': 'echo y' },
    shows: /notes +serves/,
    after: 'has_note 8100 second; systemctl is-active idunn-main',
  },
  { page, begins: 'idunn offsite fetch', on: 'fresh', directory: '/root', shows: /idunn restore notes --from/ },
];
