#!/bin/sh
# ./dev test runs this script in place of each tool that it does not install.
echo "./dev test does not provide ${0##*/}: mark this test with pytest.mark.extended" >&2
exit 127
