"""The code that the tests of the web console share."""
