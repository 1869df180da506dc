# Publishes a tag of `npm run release`: the archives and install.sh with their signed provenance, and then the site.
# Only the jobs that may write nothing run npm. install.sh expects this file's name in the provenance.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
concurrency: release
permissions:
  contents: read
env:
  DOWNLOADS: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
jobs:
  build-archives:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run archive
      - name: Write the release's address into the installer
        run: sed -i "s|^RELEASE=''$|RELEASE='$DOWNLOADS'|" archives/install.sh
      # The installer finds the archive only if the tag and the built version agree.
      - name: Install the archive
        run: |
          sh archives/install.sh --prefix "$RUNNER_TEMP/prefix"
          "$RUNNER_TEMP/prefix/bin/idunn" --version
      - name: Write the release notes
        run: |
          {
            printf "To install on Linux:\n\n    curl -fsSL %s/install.sh | sudo sh\n" "$DOWNLOADS"
            awk '/^## / { section++; next } section == 1' CHANGELOG.md |
              sed -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g"
          } > notes.md
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            archives
            notes.md
          if-no-files-found: error
          retention-days: 3
  publish-archives:
    needs: build-archives
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
      artifact-metadata: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - uses: actions/attest@v4
        id: attest
        with:
          subject-path: |
            archives/*.tar.gz
            archives/install.sh
      - name: Publish the release
        env:
          BUNDLE: ${{ steps.attest.outputs.bundle-path }}
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          cp "$BUNDLE" archives/provenance.sigstore.json
          gh release create "$GITHUB_REF_NAME" archives/* \
            --verify-tag --title "Idunn ${GITHUB_REF_NAME#v}" --notes-file notes.md
  # As a user does: without a token. The runner has gh, so the installer must verify the provenance.
  install:
    needs: publish-archives
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    permissions: {}
    steps:
      - shell: bash
        run: |
          curl -fsSL "$DOWNLOADS/install.sh" | sudo sh | tee output
          grep -q 'was built by' output
          idunn --version
  build-site:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/configure-pages@v5
        id: pages
      - run: npm run docs
        env:
          IDUNN_SITE_BASE: ${{ steps.pages.outputs.base_path }}/
          IDUNN_SITE_DOWNLOAD: ${{ github.server_url }}/${{ github.repository }}/releases/tag/${{ github.ref_name }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/dist
  publish-site:
    needs: [build-site, publish-archives]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployment
