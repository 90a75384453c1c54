"""One module for each scenario. A step is a function of a Trial; plan.py lists the steps."""
