name: Run ./dev
description: Runs a command of ./dev on a bare Debian system, with a compiler cache.
inputs:
  command: {description: The command, required: true}
  debian: {description: The release of Debian, default: "13"}
  kubernetes: {description: Whether the command needs a Kubernetes cluster, default: "false"}
  cache: {description: "The name of the compiler cache. A new one starts from the cache gcc, which has the release build.", required: true}
runs:
  using: composite
  steps:
    - uses: actions/cache@v4
      with:
        path: ~/.cache/ccache
        key: ccache-${{ runner.arch }}-${{ inputs.debian }}-${{ inputs.cache }}-${{ github.sha }}
        restore-keys: |
          ccache-${{ runner.arch }}-${{ inputs.debian }}-${{ inputs.cache }}-
          ccache-${{ runner.arch }}-${{ inputs.debian }}-gcc-
    - shell: bash
      env:
        COMMAND: ${{ inputs.command }}
        DEBIAN: ${{ inputs.debian }}
      run: ${{ inputs.kubernetes == 'true' && '.github/with-kind' || '' }} .github/in-debian "$DEBIAN" "$COMMAND"
