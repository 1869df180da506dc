import { entries } from '../entry.ts';

export const nginxErrors = entries({
  'nginx-configuration-refused': {
    reason: 'nginx refuses its configuration with this route; what it serves is unchanged.',
    remedy: 'Mend what the message names, in the binding or in nginx’s own files, and run the command again.',
    blame: 'user',
    retry: 'final',
  },
  'nginx-unreachable': {
    reason: 'nginx does not run, or this user may not reload it.',
    remedy: 'Start it, for example with systemctl start nginx; Idunn then goes on by itself.',
    blame: 'system',
    retry: 'retryable',
  },
  'nginx-lagging': {
    reason: 'nginx was told to reload, and still serves its old configuration.',
    remedy: 'Read nginx’s error log: most often another program holds an address. Idunn tries again.',
    blame: 'system',
    retry: 'retryable',
  },
  'nginx-fragment-edited': {
    reason: 'Somebody edited a file that Idunn wrote for nginx, and Idunn does not overwrite it.',
    remedy: 'Move your change into a file of your own and delete Idunn’s; Idunn writes it again and goes on.',
    blame: 'system',
    retry: 'retryable',
  },
  'nginx-files-unusable': {
    reason: 'Idunn cannot read or write one of its files for nginx.',
    remedy: 'Check the space and the owner of the directory in the message, and [nginx] in fleet.toml.',
    blame: 'system',
    retry: 'retryable',
  },
});
