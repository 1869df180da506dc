import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const sourceErrors = entries({
  'ref-not-admitted': userFinal({
    reason: 'The binding does not allow the requested ref or commit.',
    remedy: 'Deploy without --ref, or change [source] in the binding.',
  }),
  'authorization-not-asked': userFinal({
    reason: 'The binding of the service does not select its commits by signed authorization.',
    remedy: 'Set source.selection = "signed-authorization" and source.authorizers in the binding.',
  }),
  'authorization-missing': userRetryable({
    reason: 'No release of the service is authorized by a key that the binding names.',
    remedy: 'Run idunn authorize SERVICE --commit ID with a key that source.authorizers of the binding names.',
  }),
  'authorization-key-unknown': userFinal({
    reason: 'A release authorization is not signed by a key that the binding names.',
    remedy: 'Sign it with a key from source.authorizers, or add the key that idunn key show prints to that list.',
  }),
  'authorization-not-yet-valid': userRetryable({
    reason: 'A release authorization is not valid yet.',
    remedy: 'Wait until the moment that it names, or authorize the release again.',
  }),
  'authorization-expired': userFinal({
    reason: 'A release authorization is not valid any more.',
    remedy: 'Run idunn authorize SERVICE --commit ID to authorize the release again.',
  }),
  'authorization-superseded': userFinal({
    reason: 'Idunn has already accepted a later authorization of this key for the service.',
    remedy: 'Run idunn authorize SERVICE --list, and authorize again with a higher sequence.',
  }),
  'authorization-build-mismatch': userFinal({
    reason: 'The build is not the one that the release authorization names.',
    remedy: 'Check which inputs differ from where the build was made, or have this build authorized.',
  }),
  'source-unreachable': systemRetryable({
    reason: 'The source repository could not be read.',
    remedy: 'Check the origin in the binding with git ls-remote, then deploy again.',
  }),
  'source-access-denied': userRetryable({
    reason: 'The origin does not let Idunn in: it wants a deploy key or token, or refuses the one that it got.',
    remedy: 'Name deploy_key or token in the binding, and let that credential read the repository.',
  }),
  'source-credential-invalid': userFinal({
    reason: 'The secret is no deploy key or token that Idunn can use.',
    remedy: 'Store a private key without a passphrase, or a token of one line, with idunn secret set.',
  }),
  'source-host-key-unknown': userFinal({
    reason: 'The binding pins no host key for an ssh origin.',
    remedy:
      'Compare the fingerprint with the one that the server’s owner publishes, then add host_keys to the binding.',
  }),
  'source-host-key-changed': userFinal({
    reason: 'An ssh origin has none of the pinned host keys: its key was replaced, or another machine answers.',
    remedy: 'Ask the server’s owner for the fingerprint. Change host_keys in the binding only if it is the one shown.',
  }),
  'source-redirected': userFinal({
    reason: 'The origin redirects to another server, or to something that is no repository.',
    remedy:
      'If you trust the new address, write it as the origin in the binding. A sign-in page means that a token is needed.',
  }),
  'push-not-admitted': userFinal({
    reason: 'The binding does not allow commits to be pushed.',
    remedy: 'Add push = true to [source] of the binding, or push the commit to the origin and deploy without --from.',
  }),
  'push-repository-unusable': userFinal({
    reason: 'The directory of --from is no Git repository, or does not have the commit.',
    remedy: 'Name a clone with --from, and one of its branches, tags or commits with --ref.',
  }),
  'push-dirty': userFinal({
    reason: 'The clone has changes that are not committed, and so would not be deployed.',
    remedy: 'Commit the changes, or put them aside with git stash.',
  }),
  'push-invalid': userRetryable({
    reason: 'What was pushed is not the whole commit; nothing of it is kept.',
    remedy: 'Run git fsck in the clone, then repeat the command.',
  }),
  'pushes-too-large': userFinal({
    reason: 'The pushed commits of the service would take more room than its binding allows.',
    remedy: 'Raise source.push_max_bytes in the binding, or delete the directory that is named and push again.',
  }),
  'pushes-damaged': systemFinal({
    reason: 'The files that keep the pushed commits of a service are damaged.',
    remedy: 'Delete the directory that is named, and push again. Releases are not affected.',
  }),
  'source-ref-missing': userRetryable({
    reason: 'The repository does not have the ref that the binding names.',
    remedy: 'Push the ref to the origin, or correct ref in the binding.',
  }),
  'source-commit-missing': userRetryable({
    reason: 'The commit is not on the ref that the binding names.',
    remedy: 'Push the commit to that ref, or select another commit.',
  }),
  'minimum-revision-unproven': userFinal({
    reason: 'The selected commit does not descend from the minimum revision of the binding.',
    remedy: 'Deploy a commit that descends from minimum_revision, or change minimum_revision in the binding.',
  }),
  'recipe-missing': userFinal({
    reason: 'The selected commit has no recipe at the path that the binding names.',
    remedy: 'Commit the recipe, or correct source.recipe in the binding.',
  }),
  'recipe-too-large': userFinal({
    reason: 'The recipe is larger than the limit.',
    remedy: 'Shorten the recipe file.',
  }),
  'submodule-not-admitted': userFinal({
    reason: 'The commit has a submodule for which the binding names no origin.',
    remedy: 'Add a [[source.submodule]] with path, origin and ref to the binding, or vendor the submodule.',
  }),
  'source-shallow': userRetryable({
    reason: 'The source repository is shallow, so that the ancestry of its commits cannot be proven.',
    remedy: 'Run git fetch --unshallow in the origin, or name a whole repository as the origin.',
  }),
  'source-origin-foreign': userFinal({
    reason: 'A local origin belongs to a user that the source reader does not trust.',
    remedy: 'Name the owner in source.origin_owners of fleet.toml, or give the repository to the reading user.',
  }),
  'source-closed': userRetryable({
    reason: 'The user that reads repositories cannot enter a local origin, or read what is in it.',
    remedy:
      'Grant access with setfacl -m u:READER:x DIRECTORY, or set source.reader in fleet.toml to a user who has it.',
  }),
  'reader-unusable': userRetryable({
    reason: 'There is no unprivileged user that could read repositories for the daemon.',
    remedy:
      'Create the user with useradd --system, let it pass to the cache directory, or correct source in fleet.toml.',
  }),
  'workload-user-unusable': userRetryable({
    reason: 'The program cannot run as the user or group that the binding names.',
    remedy:
      'Leave the line out, or give the service a user of its own on its machine (idunn setup or useradd --system). ' +
      'The daemon or agent there must then run as root.',
  }),
  'state-group-unusable': userRetryable({
    reason: 'The state group of the binding is not, by name and number, a group of this machine.',
    remedy: 'Correct name and gid of state.group: getent group NAME tells both.',
  }),
  'source-commit-malformed': userFinal({
    reason: 'The selected commit is not one that git itself would write.',
    remedy: 'Run git fsck in the origin, commit the tree again, and deploy that commit.',
  }),
  'source-tree-malformed': userFinal({
    reason: 'The selected tree is not one that git itself would write.',
    remedy: 'Run git fsck in the origin, commit the files again with git, and deploy that commit.',
  }),
  'source-object-altered': systemFinal({
    reason: 'The object cache returned content that does not match the object’s id.',
    remedy: 'Check the disk with idunn doctor, remove the object cache of the service, and deploy again.',
  }),
  'source-names-collide': userFinal({
    reason: 'Two names of one directory differ only by case, composition or code points that cannot be seen.',
    remedy: 'Rename one of them in the repository, or set source.colliding_names = "keep" in the binding.',
  }),
  'source-lfs-pointers': userFinal({
    reason: 'The selected tree holds pointers to files in large-file storage, which is not read.',
    remedy:
      'Bring the files in as external_input entries of the recipe, or set source.lfs_pointers = "keep" in the binding.',
  }),
  'source-path-unsafe': userFinal({
    reason: 'The selected tree holds a path that cannot be copied safely.',
    remedy: 'Rename the file in the repository.',
  }),
  'source-link-leaves-tree': userFinal({
    reason: 'The selected tree holds a symbolic link that leads outside the tree.',
    remedy:
      'Replace the link by a file, or make it lead inside the repository. If the build does not need it, set ' +
      'source.outside_links = "omit" in the binding.',
  }),
  'source-too-large': userFinal({
    reason: 'The selected tree is larger than the limit.',
    remedy: 'Remove large files from the repository, and bring them in as external_input entries.',
  }),
  'stage-mismatch': systemRetryable({
    reason: 'The staged copy is not the exact tree of the plan.',
    remedy: 'Run idunn doctor to check the disk of the cache directory, then deploy again.',
  }),
});
