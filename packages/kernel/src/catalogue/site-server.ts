import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const siteServerErrors = entries({
  'site-files-unusable': systemRetryable({
    reason: 'The release directories or the current link of a site cannot be read or written.',
    remedy:
      'Check that the disk has room, and that the daemon’s user may write in release_root and beside current_link.',
  }),
  'site-directory-altered': userFinal({
    reason: 'A release directory of a site is missing, or has changed since the build.',
    remedy: 'Deploy the commit again with idunn up. Never edit files under release_root.',
  }),
  'site-carry-unusable': userFinal({
    reason: 'The source of a site’s carried file cannot be copied.',
    remedy:
      'Put a regular file of at most 16 MiB there that the daemon’s user can read, or name another in the binding.',
  }),
  'site-link-foreign': userRetryable({
    reason: 'Something that Idunn did not make stands at a site’s current link.',
    remedy: 'Move it away, or put the link back. Idunn never replaces it.',
  }),
  'site-path-untrusted': userFinal({
    reason: 'Another user can change the directories in which a root daemon would write a site.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, where only root can write.',
  }),
  'site-path-closed': userFinal({
    reason: 'The file server’s user cannot reach a site’s files.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, or open that one with chmod o+x.',
  }),
  'site-route-taken': userFinal({
    reason: 'The route of a site is serving a service.',
    remedy: 'Take the service down with idunn down, or give the site another route.',
  }),
  'site-routes-unusable': systemRetryable({
    reason: 'The record of the sites that have a route cannot be read or written.',
    remedy: 'Check the disk of the state directory. Delete sites.json if it is damaged, and deploy each site again.',
  }),
  'site-not-served': systemRetryable({
    reason: 'A request through a site’s route was not answered from its current link.',
    remedy: 'Run idunn doctor, and check the proxy if the route uses one. The daemon tries again.',
  }),
  'file-server-unreachable': systemRetryable({
    reason: 'The file server of this fleet does not answer on its control socket.',
    remedy: 'The daemon restarts it. file-server.log.stderr in the log directory says why it exited.',
  }),
  'file-server-start-failed': systemRetryable({
    reason: 'The file server could not be started.',
    remedy:
      'Read file-server.log.stderr in the log directory. Under a root daemon it must be able to become user 65534.',
  }),
});
