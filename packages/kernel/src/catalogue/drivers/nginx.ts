import { entries, systemRetryable, userFinal } from '../entry.ts';

export const nginxErrors = entries({
  'nginx-configuration-refused': userFinal({
    reason: 'With this route, nginx refuses its configuration; what it serves is unchanged.',
    remedy: 'Fix what the message names, in the binding or in nginx’s own files, and run the command again.',
  }),
  'nginx-files-unusable': systemRetryable({
    reason: 'Idunn cannot read or write one of its files for nginx.',
    remedy: 'Check the space and the owner of the directory in the message, and [nginx] in fleet.toml.',
  }),
});
