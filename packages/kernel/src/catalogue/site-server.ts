import { entries } from './entry.ts';

export const siteServerErrors = entries({
  'site-files-unusable': {
    reason: 'The release directories or the current link of a site cannot be read or written.',
    remedy:
      'Check that the disk has room, and that the daemon’s user may write in release_root and beside current_link.',
    blame: 'system',
    retry: 'retryable',
  },
  'site-directory-altered': {
    reason: 'A release directory of a site is missing, or differs from what was sealed.',
    remedy: 'Deploy the commit again with idunn up. Never edit files under release_root.',
    blame: 'user',
    retry: 'final',
  },
  'site-carry-unusable': {
    reason: 'The source of a site’s carried file cannot be copied.',
    remedy:
      'Put a regular file of at most 16 MiB there that the daemon’s user can read, or name another in the binding.',
    blame: 'user',
    retry: 'final',
  },
  'site-link-foreign': {
    reason: 'Something that Idunn did not make stands at a site’s current link.',
    remedy: 'Move it away, or put the link back. Idunn never replaces it.',
    blame: 'user',
    retry: 'retryable',
  },
  'site-path-untrusted': {
    reason: 'Another user can change the directories in which a root daemon would write a site.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, where only root can write.',
    blame: 'user',
    retry: 'final',
  },
  'site-path-closed': {
    reason: 'The file server’s user cannot reach a site’s files.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, or open that one with chmod o+x.',
    blame: 'user',
    retry: 'final',
  },
  'site-route-taken': {
    reason: 'The route of a site is serving a service.',
    remedy: 'Take the service down with idunn down, or give the site another route.',
    blame: 'user',
    retry: 'final',
  },
  'site-routes-unusable': {
    reason: 'The record of the sites that have a route cannot be read or written.',
    remedy: 'Check the disk of the state directory. Delete sites.json if it is damaged, and deploy each site again.',
    blame: 'system',
    retry: 'retryable',
  },
  'site-not-served': {
    reason: 'A request through a site’s route was not answered from its current link.',
    remedy: 'Run idunn doctor, and check the proxy if the route uses one. The daemon tries again.',
    blame: 'system',
    retry: 'retryable',
  },
  'file-server-unreachable': {
    reason: 'The file server of this fleet does not answer on its control socket.',
    remedy: 'The daemon restarts it. file-server.log.stderr in the log directory says why it exited.',
    blame: 'system',
    retry: 'retryable',
  },
  'file-server-start-failed': {
    reason: 'The file server could not be started.',
    remedy:
      'Read file-server.log.stderr in the log directory. Under a root daemon it must be able to become user 65534.',
    blame: 'system',
    retry: 'retryable',
  },
});
