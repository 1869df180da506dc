import { entries } from '../entry.ts';

export const proxiesErrors = entries({
  'proxy-records-unusable': {
    reason: 'The file in which Idunn records the routes of a proxy cannot be read or written.',
    remedy: 'Free space on its disk. If the file is damaged, delete it and run idunn restart for each target.',
    blame: 'system',
    retry: 'retryable',
  },
});
