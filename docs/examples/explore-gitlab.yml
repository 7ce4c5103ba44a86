default:
  before_script:
    - sh ci/install.sh --prefix /usr/local "$DRD_ARCHIVE"
explore:
  parallel: 4
  script:
    - drd explore --shard $CI_NODE_INDEX/$CI_NODE_TOTAL -o out --faults -- sh test.sh || [ $? -eq 1 ]
  artifacts:
    paths: [out]
merge:
  needs: [explore]
  when: always
  script:
    - drd explore --merge out
