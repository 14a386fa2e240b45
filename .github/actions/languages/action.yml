name: languages
description: Installs the versions of Python, Go, Node.js, Java and Maven that the conformance suites need (docs/conformance.md).
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-node@v6
      with:
        node-version: "26"
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    # The runner's Maven fetches the newer one.
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        cd "$RUNNER_TEMP"
        mvn --quiet --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin" -DoutputDirectory=.
        tar --extract --file "apache-maven-$VERSION-bin.tar.gz"
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
